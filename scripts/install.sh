#!/usr/bin/env bash
# Installs what `make build` made, or removes it again.
#
# usage: scripts/install.sh install|uninstall BINARIES DESTDIR PREFIX SYSCONFDIR
#   UNIT_DIRECTORY   where the systemd units go; default PREFIX/lib/systemd/system
#   ZSH_DIRECTORY       the directory for completions in PREFIX/share/zsh; default site-functions
#   KEEP_SYMBOLS     if set, the programs are not stripped, so that a package can split off their symbols
#
# This is the only list of files: the Debian and RPM packages are made from what it installs (docs/how-to/packages.md).
# It never touches /etc/holdfast/holdfast.toml, the pool's key or /var/lib/holdfast. Installing again is an
# upgrade, and `uninstall` leaves these files to the operator.
set -euo pipefail
cd "$(dirname "$0")/.."

verb=${1:?}; binaries=${2:?}; destdir=${3-}; prefix=${4:?}; sysconfdir=${5:?}
root=$destdir$prefix
system_programs=(holdfastd holdfast-manager)
units_directory=$destdir${UNIT_DIRECTORY:-$prefix/lib/systemd/system}
install_program=(install -m 755)
[ -n "${KEEP_SYMBOLS:-}" ] || install_program+=(-s)
sample=$destdir$sysconfdir/holdfast/holdfast.toml.sample
# libvirt, ssh and ufw look nowhere else, whatever SYSCONFDIR is.
hook=$destdir/etc/libvirt/hooks/qemu.d/holdfast
ssh_settings=$destdir/etc/ssh/ssh_config.d/holdfast.conf
ufw_profile=$destdir/etc/ufw/applications.d/holdfast
# firewalld reads only /usr/lib and /etc.
firewalld_service=$destdir/etc/firewalld/services/holdfast.xml
[ "$prefix" != /usr ] || firewalld_service=$root/lib/firewalld/services/holdfast.xml

completion_path() {  # SHELL
    case $1 in
        bash) printf '%s' "$root/share/bash-completion/completions/holdfast" ;;
        zsh) printf '%s' "$root/share/zsh/${ZSH_DIRECTORY:-site-functions}/_holdfast" ;;
        fish) printf '%s' "$root/share/fish/vendor_completions.d/holdfast.fish" ;;
    esac
}

install_programs() {
    local program
    for program in holdfast "${system_programs[@]}"; do
        [ -x "$binaries/$program" ] || { echo "install: no $binaries/$program; run 'make build' first" >&2; exit 2; }
    done
    install -d "$root/bin" "$root/sbin"
    "${install_program[@]}" "$binaries/holdfast" "$root/bin/"
    for program in "${system_programs[@]}"; do "${install_program[@]}" "$binaries/$program" "$root/sbin/"; done
    # Only this program needs Ceph's libraries, and a build may leave it out.
    if [ -x "$binaries/holdfast-ceph" ]; then
        "${install_program[@]}" -D "$binaries/holdfast-ceph" "$root/libexec/holdfast/holdfast-ceph"
    fi
}

install_completions() {
    local shell path
    for shell in bash zsh fish; do
        path=$(completion_path "$shell")
        install -d "$(dirname "$path")"
        "$binaries/holdfast" --generate-completion-script "$shell" >"$path"
        # A completion is read by the shell, and never executed.
        sed -i '1{/^#!/d}' "$path"
        chmod 644 "$path"
    done
}

install_files() {
    local file
    install -d "$units_directory"
    for file in systemd/*.service systemd/*.timer; do
        [ -f "$file" ] || continue
        sed "s|/usr/local/sbin/|$prefix/sbin/|g; s|/usr/sbin/|$prefix/sbin/|g; s|=/usr/bin/holdfast|=$prefix/bin/holdfast|g" "$file" \
            >"$units_directory/$(basename "$file")"
        chmod 644 "$units_directory/$(basename "$file")"
    done
    for file in systemd/tmpfiles.d/*.conf; do
        [ -f "$file" ] || continue
        install -D -m 644 "$file" "$root/lib/tmpfiles.d/$(basename "$file")"
    done
    install -D -m 644 -t "$root/share/cockpit/holdfast" integrations/cockpit/holdfast/*
    install -D -m 644 integrations/sos/holdfast.py "$root/share/holdfast/sos/holdfast.py"
    install -D -m 755 integrations/libvirt/holdfast "$hook"
    install -D -m 644 integrations/ssh/holdfast.conf "$ssh_settings"
    install -D -m 755 -t "$root/libexec/holdfast" integrations/drbd/drbd-handler
    install -D -m 644 -t "$root/lib/udev/rules.d" integrations/udev/59-holdfast-mirrors.rules
    install -D -m 644 integrations/firewall/holdfast.ufw "$ufw_profile"
    install -D -m 644 integrations/firewall/holdfast.xml "$firewalld_service"
    install -D -m 644 -t "$root/share/selinux/packages" integrations/selinux/holdfast.cil
    install -D -m 755 packaging/package-step "$root/libexec/holdfast/package-step"
    install -D -m 644 systemd/sysusers.d/holdfast.conf "$root/lib/sysusers.d/holdfast.conf"
    # Every alert links to its section of alerts.md, wherever a distribution puts the other documents.
    install -D -m 644 -t "$root/share/holdfast" integrations/monitoring/holdfast.{rules.yml,dashboard.json} docs/reference/alerts.md
    install -D -m 644 systemd/holdfast.catalog "$root/lib/systemd/catalog/holdfast.catalog"
    for file in docs/reference/man/*.[1-8]; do
        # The lab and the simulator are not installed.
        case $file in */holdfast-sim.1) continue ;; esac
        install -D -m 644 "$file" "$root/share/man/man${file##*.}/$(basename "$file")"
    done
    [ ! -f config/holdfast.toml ] || install -D -m 644 config/holdfast.toml "$sample"
}

# Prints where sos looks for our plugin. It fails if sos is not installed.
sos_plugin() {
    /usr/bin/python3 -IB -c 'import sos.report.plugins as p; print(p.__path__[0] + "/holdfast.py")' 2>/dev/null
}

# Runs the usual post-install steps of a package. A step is skipped if its tool is missing.
tell_system() {
    local plugin
    if plugin=$(sos_plugin) && [ ! -e "$plugin" ]; then ln -sfn "$root/share/holdfast/sos/holdfast.py" "$plugin" || true; fi
    if command -v systemd-sysusers >/dev/null; then systemd-sysusers "$root/lib/sysusers.d/holdfast.conf" || true; fi
    if command -v journalctl >/dev/null; then journalctl --update-catalog 2>/dev/null || true; fi
    if [ -d /run/systemd/system ]; then
        systemctl daemon-reload || true
    fi
    # This also makes libvirt look for the hook.
    "$root/libexec/holdfast/package-step" load-policy
}

remove_files() {
    local program shell file
    rm -f "$root/bin/holdfast"
    for shell in bash zsh fish; do rm -f "$(completion_path "$shell")"; done
    for program in "${system_programs[@]}"; do rm -f "$root/sbin/$program"; done
    for file in systemd/*.service systemd/*.timer; do rm -f "$units_directory/$(basename "$file")"; done
    for file in systemd/tmpfiles.d/*.conf; do rm -f "$root/lib/tmpfiles.d/$(basename "$file")"; done
    rm -rf "$root/share/cockpit/holdfast" "$root/share/holdfast/sos"
    rmdir "$root/share/holdfast" 2>/dev/null || true
    rm -f "$root"/libexec/holdfast/{package-step,holdfast-ceph,drbd-handler}
    rmdir "$root/libexec/holdfast" 2>/dev/null || true
    rm -f "$root/lib/sysusers.d/holdfast.conf" "$root/lib/systemd/catalog/holdfast.catalog"
    rm -f "$root/lib/udev/rules.d/59-holdfast-mirrors.rules" "$root/share/selinux/packages/holdfast.cil"
    for file in docs/reference/man/*.[1-8]; do rm -f "$root/share/man/man${file##*.}/$(basename "$file")"; done
    rm -f "$root"/share/holdfast/{holdfast.rules.yml,holdfast.dashboard.json,alerts.md}
    rmdir "$root/share/holdfast" 2>/dev/null || true
    rm -f "$sample" "$hook" "$ssh_settings" "$ufw_profile" "$firewalld_service"
}

case $verb in
    install)
        install_programs
        install_completions
        install_files
        [ -n "$destdir" ] || tell_system
        echo "install: done below $root. Next: docs/how-to/pool.md."
        ;;
    uninstall)
        if [ -z "$destdir" ] && systemctl is-active --quiet holdfastd 2>/dev/null; then
            echo "uninstall: holdfastd runs here. Leave the pool first: 'holdfast host maintenance on', then stop the unit." >&2
            exit 1
        fi
        [ -n "$destdir" ] || packaging/package-step unload-policy
        remove_files
        if [ -z "$destdir" ] && plugin=$(sos_plugin) && [ ! -e "$plugin" ]; then rm -f "$plugin"; fi
        echo "uninstall: done. $sysconfdir/holdfast and /var/lib/holdfast are left as they are."
        ;;
    *) echo "install: unknown verb '$verb'" >&2; exit 2 ;;
esac
