# packaging/xcp/build.sh defines tree, holdfast_version and holdfast_release.

# The rpm of XCP-ng 8.3 is version 4.11, which cannot read zstd.
%define _binary_payload w6.gzdio
%define _build_id_links none
%define __os_install_post %{nil}
%define _rpmfilename %%{NAME}-%%{VERSION}-%%{RELEASE}.%%{ARCH}.rpm
%define home /opt/holdfast
%define stack /usr/libexec/xapi/cluster-stack/holdfast

Name: holdfast-xcp
Version: %{holdfast_version}
Release: %{holdfast_release}
Summary: High availability for XCP-ng and XenServer pools, in place of xhad
License: Apache-2.0, and the licences of the libraries in %{home}/doc
Group: System/Daemons
AutoReqProv: no
Prefix: %{home}

%description
Holdfast tells XAPI which hosts are alive, and fences a host that must stop.
The package changes nothing until you run 'holdfast xapi install'.

%install
cd %{buildroot}
mkdir -p .%{home} usr/lib/modules-load.d
cp -a %{tree}/. .%{home}
install -D -m 644 -t usr/lib/systemd/system %{_sourcedir}/packaging/xcp/holdfast-xapi-check.*
install -D -m 644 -t usr/lib/systemd/catalog %{_sourcedir}/systemd/holdfast.catalog
echo xen_wdt >usr/lib/modules-load.d/holdfast.conf

%post
# The links are made here, because 'rpm --prefix' can put the tree anywhere.
tree=${RPM_INSTALL_PREFIX:-%{home}}
mkdir -p %{stack} /usr/bin
ln -sfn "$tree/bin/holdfast" /usr/bin/holdfast
for script in $("$tree/bin/holdfast-cluster-stack" --help | grep -oE 'ha_[a-z_]+|dumpstatefile'); do
    ln -sfn "$tree/bin/holdfast-cluster-stack" /usr/libexec/xapi/cluster-stack/.holdfast-new
    mv -f /usr/libexec/xapi/cluster-stack/.holdfast-new %{stack}/$script
done
/sbin/modprobe xen_wdt || echo "holdfast: xen_wdt is not loaded; HA cannot be enabled without a watchdog" >&2
journalctl --update-catalog
systemctl daemon-reload
if [ "$1" = 1 ]; then
    systemctl enable holdfast-xapi-check.timer
    systemctl start holdfast-xapi-check.timer
fi
exit 0

%posttrans
"${RPM_INSTALL_PREFIX:-%{home}}/bin/holdfast-cluster-stack" restart

%preun
[ "$1" = 0 ] || exit 0
if [ -e /run/holdfast/xapi/session ]; then
    echo "holdfast: HA is running on this host, so the package stays; run 'xe pool-ha-disable' first" >&2
    exit 1
fi
systemctl stop holdfast-xapi-check.timer
systemctl disable holdfast-xapi-check.timer
/usr/bin/holdfast xapi uninstall

%postun
[ "$1" != 0 ] || rm -rf %{stack} /usr/bin/holdfast

%files
%{home}
/usr/lib/modules-load.d/holdfast.conf
/usr/lib/systemd/catalog/holdfast.catalog
/usr/lib/systemd/system/holdfast-xapi-check.*

%changelog
* Mon Dec 28 2026 Holdfast maintainers <maintainers@holdfast.example.org> - %{version}-%{release}
- CHANGELOG.md lists the changes of each version.
