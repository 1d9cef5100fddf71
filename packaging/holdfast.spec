# scripts/install.sh has the list of files, and packaging/debian/holdfast-*.install say which package takes which.
#
# packaging/build.sh defines holdfast_version, and holdfast_binaries for programs that are ready. Without that, they are
# compiled here, which needs Swift 6.2 or newer in PATH, and the network for two Swift packages.
%{!?holdfast_version: %global holdfast_version 4.0.0}
%global binaries %{?holdfast_binaries}%{!?holdfast_binaries:.build/release}
%global step /usr/libexec/holdfast/package-step
%global _binary_payload w3.zstdio
%global debug_package %{nil}
%global _build_id_links none

Name:           holdfast
Version:        %{holdfast_version}
Release:        1%{?dist}
Summary:        High availability for virtual machines
License:        Apache-2.0 AND MIT
Group:          System/Daemons
Source0:        holdfast-%{version}.tar.gz
BuildRequires:  chrpath
BuildRequires:  file
BuildRequires:  gcc
BuildRequires:  gcc-c++
BuildRequires:  git
BuildRequires:  librados-devel
BuildRequires:  librbd-devel
BuildRequires:  make
BuildRequires:  pkgconfig(expat)
BuildRequires:  pkgconfig(libbpf)
BuildRequires:  pkgconfig(libcrypto)
BuildRequires:  pkgconfig(libmnl)
BuildRequires:  pkgconfig(libiscsi)
BuildRequires:  pkgconfig(libzstd)
BuildRequires:  pkgconfig(libmicrohttpd)
BuildRequires:  pkgconfig(libnfs)
BuildRequires:  pkgconfig(libsystemd)
BuildRequires:  pkgconfig(libvirt) >= 8.9.0
BuildRequires:  pkgconfig(libxml-2.0)
BuildRequires:  pkgconfig(mount)
BuildRequires:  pkgconfig(tomlplusplus)
Requires:       systemd
Requires(post): systemd
Requires:       curl
Requires:       iproute
Requires:       nftables
Requires:       (policycoreutils if selinux-policy)

%description
Holdfast restarts virtual machines on another host when their host fails. It
first proves that the failed host is dead, so a machine never runs twice.
The package starts nothing until you run "holdfast pool create" or
"holdfast pool join".

UNTESTED: this package is meant for EL 9 and 10, but its authors have neither
built nor run it there. Its SELinux module has run only with the reference
policy.

%package ceph
Summary:        Ceph support of Holdfast
Group:          System/Daemons
Requires:       %{name} = %{version}

%description ceph
With this package, Holdfast keeps its shared state in a Ceph pool, and protects
virtual machines whose disks are RBD images.

%package cockpit
Summary:        Cockpit page of Holdfast
Group:          System/Management
BuildArch:      noarch
Requires:       %{name} = %{version}
Requires:       cockpit-system

%description cockpit
The page shows the hosts, virtual machines and events of a Holdfast pool in
Cockpit, and takes hosts into maintenance.

%prep
%setup -q

%build
%{!?holdfast_binaries:%make_build build SCRATCH=.build HOLDFAST_SKIP_DEPS=1}

%install
scripts/install.sh install %{binaries} %{buildroot} %{_prefix} %{_sysconfdir}
for file in $(find %{buildroot} -type f -name '*holdfast*' -exec file {} + | sed -n 's/: *ELF.*//p'); do
    chrpath --delete "$file"
    strip "$file"
done
gzip -9n %{buildroot}%{_mandir}/man?/*
packaging/licences.sh %{binaries} >third-party-notices
for part in ceph cockpit; do sed 's|^|/|' packaging/debian/holdfast-$part.install >$part.files; done
packaging/unclaimed.sh %{buildroot} packaging/debian/holdfast-*.install >unclaimed
sed 's|^|/|; s|^/etc/ssh/|%%config(noreplace) &|; s|^/etc/ufw/|%%config(noreplace) &|; s|^/etc/holdfast/|%%config(noreplace) &|; s|/man/man.*|&*|' unclaimed >main.files
# The package also owns the directories that have its name.
(cd %{buildroot} && find . -type d -path '*holdfast*' ! -path '*/cockpit/*' -printf '%%%%dir /%%P\n') >>main.files

%check
test "$(%{buildroot}%{_bindir}/holdfast --version)" = %{version}

%post
systemd-sysusers holdfast.conf || :
systemd-tmpfiles --create holdfast.conf || :
journalctl --update-catalog || :

# This runs after the files of the former version are gone.
%posttrans
%{step} after-install

%preun
if [ "$1" -eq 0 ]; then
    %{step} before-remove || exit 1
    systemctl --no-reload disable holdfastd holdfast-manager holdfast-leave holdfast-metrics.timer || :
fi

%preun ceph
[ "$1" -ne 0 ] || %{step} before-remove-ceph

%postun
if [ "$1" -eq 0 ] && [ -d /run/systemd/system ]; then
    # These two refuse a stop while their files exist. Without their files, a stop runs nothing.
    systemctl daemon-reload || :
    systemctl stop holdfast-evacuate holdfast-leave 2>/dev/null || :
fi

%files -f main.files
%license LICENSE third-party-notices
%doc README.md CHANGELOG.md docs/how-to docs/reference docs/start

%files ceph -f ceph.files
%doc docs/how-to/ceph.md

%files cockpit -f cockpit.files
%doc docs/how-to/page.md

%changelog
* Mon Jan 04 2027 Holdfast maintainers <maintainers@holdfast.example.org> - 4.0.0-1
- The first packages. CHANGELOG.md lists the changes of each version.
