/* CLinux: the only place where Holdfast reads errno.

   Each function wraps one system call, or a few that belong together, for use from Swift: no variadic
   calls, no macros, no GNU-only names.
   A negative result is -errno. EINTR is retried here. EAGAIN is returned as -EAGAIN; test for it with
   `hf_is_again`. Nothing here allocates unless its comment says so. */
#pragma once
#include "clinux_file.h"
#include "clinux_path.h"
#include "clinux_watchdog.h"
#include "clinux_network.h"
#include "clinux_process.h"
#include "clinux_event.h"
#include "clinux_storage.h"
