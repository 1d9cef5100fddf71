// This header declares nothing. libholdfast-lab-clock.so is preloaded into a lab host's programs and
// overrides the C library's clock_gettime.
#pragma once
