# Builds from the source on Fedora and openSUSE:  rpmbuild --rebuild ashlar-@VERSION@-1.src.rpm
# tools/package hands over a finished portable build with --define "ashlar_build DIRECTORY". It keeps Debian's plugin directory.
%global plugins %{_libdir}/ashlar/plugins
%{?ashlar_build:%global plugins /usr/lib/%{ashlar_triplet}/ashlar/plugins}
%global private %(dirname %{plugins})/private
# Other packages must not depend on the plugins or their private libraries.
%global __provides_exclude_from ^(%{plugins}|%{private}.*)/.*$
%global __requires_exclude ^libashlar-
%global __requires_exclude_from ^%{_datadir}/ashlar/autoscale/ec2-node$
# A build from the source has the rocksdb engine only for the versions that plugins/storage_engine/rocksdb/check_version accepts.
%global has_rocksdb %(pkg-config --exists 'rocksdb >= 7.8, rocksdb < 7.9' || pkg-config --exists 'rocksdb >= 9.9, rocksdb < 11.9' && echo 1 || echo 0)
%{!?_unitdir:%global _unitdir /usr/lib/systemd/system}
%{!?_sysusersdir:%global _sysusersdir /usr/lib/sysusers.d}

Name: ashlar
Version: @VERSION@
Release: 1%{?dist}
Summary: Command-line client for a distributed key-value store
%{?ashlar_build:Packager: @MAINTAINER@}
Group: Productivity/Databases/Clients
Source0: %{name}-%{version}.tar.gz
# Up to 0.15.0, the package ashlar-libs held private copies of libraries.
Obsoletes: ashlar-libs < 0.16.0
@BUNDLED_cli@
%if 0%{!?ashlar_build:1}
BuildRequires: gcc-c++ >= 12, meson >= 1.0, python3, thrift
BuildRequires: boost-devel >= 1.81, cppzmq-devel, gtest-devel, cli11-devel
BuildRequires: pkgconfig(liblz4), pkgconfig(libxxhash), pkgconfig(libzmq), pkgconfig(libzstd)
BuildRequires: pkgconfig(libsystemd), pkgconfig(openssl) >= 3, pkgconfig(rocksdb) >= 7.8, pkgconfig(thrift), pkgconfig(yaml-cpp), pkgconfig(zlib)
%endif

%description
The ashlar command reads and writes keys, imports and exports tables, and
administers and backs up an Ashlar cluster. It runs on any machine that can
reach the nodes.

%package server
Summary: Server of the Ashlar distributed key-value store
Group: Productivity/Databases/Servers
Requires(pre): /usr/sbin/groupadd, /usr/sbin/useradd
Recommends: ashlar
Obsoletes: ashlar-libs < 0.16.0
@BUNDLED_server@
@CONTRACTS@

%description server
Ashlar is a distributed key-value store in the style of Amazon's Dynamo. It
partitions and replicates data across nodes and keeps serving while some of
them are down. Tables are eventually consistent, with tunable quorums, or
linearizable.

This package contains the server ashlard, its plugins and its systemd service.
By default, the node runs on its own and listens only on loopback.

%package devel
Summary: Headers and test suites for Ashlar plugins
Group: Development/Libraries/C and C++
Provides: ashlar-dev = %{version}-%{release}
Requires: /usr/bin/pkg-config, pkgconfig(libxxhash)
Obsoletes: ashlar-libs < 0.16.0
@BUNDLED_dev@

%description devel
Plugins determine how an Ashlar node stores data, places replicas, resolves
conflicts and detects failures. This package contains the plugin headers, a
working template, the contract test runner ashlar-plugin-test, and the cluster
simulator ashlar-sim.

%package client-devel
Summary: C++ client library for the Ashlar distributed key-value store
Group: Development/Libraries/C and C++
Provides: ashlar-client-static = %{version}-%{release}
%{!?ashlar_build:Provides: bundled(thrift) = %(pkg-config --modversion thrift 2>/dev/null || echo 0)}
@BUNDLED_client@
Requires: /usr/bin/pkg-config, pkgconfig(libssl) >= 3, pkgconfig(libcrypto)

%description client-devel
This package contains the header, the static library, and the pkg-config and
CMake files with which a C++20 program reads and writes keys in an Ashlar
cluster. The library handles TLS, safe retries and fail-over between nodes.
It includes a private copy of the parts of Apache Thrift that it uses.

%if 0%{?ashlar_build:1}
%debug_package
%endif

%prep
%setup -q

%build
%if 0%{!?ashlar_build:1}
%global rocksdb_option disabled
%if %{has_rocksdb}
%global rocksdb_option enabled
%endif
%meson -Dunity=on -Dunity_size=10 -Db_pch=false -Dwerror=false -Dportable=disabled -Drocksdb=%{rocksdb_option}
%meson_build
%endif

%install
%if 0%{?ashlar_build:1}
packaging/stage %{ashlar_build} %{buildroot}
# Compilers, pkg-config and CMake do not search Debian's library directory on other distributions.
debian_lib=%{buildroot}/usr/lib/%{ashlar_triplet}
mkdir -p %{buildroot}%{_libdir}/pkgconfig
mv $debian_lib/cmake $debian_lib/libashlar-client.a %{buildroot}%{_libdir}
for name in ashlar-client ashlar-plugin; do
  sed 's,^prefix=.*,prefix=%{_prefix},; s,^libdir=.*,libdir=%{_libdir},' $debian_lib/pkgconfig/$name.pc >%{buildroot}%{_libdir}/pkgconfig/$name.pc
done
rm $debian_lib/pkgconfig/ashlar-client.pc
gzip -9n %{buildroot}%{_mandir}/man*/*
%else
packaging/stage %{_vpath_builddir} %{buildroot}
%endif
rm %{buildroot}/contracts

%if 0%{?ashlar_build:1}
# The files have been stripped by now.
%check
packaging/portable/requirements.py check %{buildroot}%{_bindir} %{buildroot}%{_sbindir} %{buildroot}%{_libexecdir} %{buildroot}/usr/lib/%{ashlar_triplet}
%endif

%preun
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then
  systemctl stop ashlar-backup.timer ashlar-backup.service ashlar-autoscale.service 'ashlar-mirror@*.service' || :
  systemctl --no-reload disable ashlar-backup.timer ashlar-autoscale.service ashlar-mirror@.service || :
fi

%postun
if [ -d /run/systemd/system ]; then systemctl daemon-reload || :; fi

# An upgrade restarts the services that are running. A backup that is in progress finishes with the old program.
%posttrans
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || :
  systemctl try-restart ashlar-autoscale.service ashlar-backup.timer 'ashlar-mirror@*.service' || :
fi

%pre server
getent group ashlar >/dev/null || groupadd --system ashlar
getent passwd ashlar >/dev/null || useradd --system --gid ashlar --home-dir /var/lib/ashlar --no-create-home --shell /sbin/nologin --comment Ashlar ashlar

%post server
if [ ! -e /var/lib/ashlar ] && [ ! -L /var/lib/ashlar ]; then install -d -o ashlar -g ashlar -m 700 /var/lib/ashlar; fi
if [ -d /run/systemd/system ]; then systemctl daemon-reload || :; fi

%preun server
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then
  systemctl stop 'ashlard@*.service' || :
  systemctl --no-reload disable ashlard@.service || :
  systemctl --no-reload disable --now ashlard.service ashlar.target || :
fi

# An upgrade restarts a running node once, when the new programs are in place.
%postun server
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || :
  if [ "$1" -ge 1 ]; then systemctl try-restart ashlard.service || :; fi
fi

# Restart the additional nodes of this machine that are running, one at a time. If a node has not started, print the reason.
%posttrans server
if [ -d /run/systemd/system ]; then
  case $(systemctl is-active ashlard.service) in activating | failed) ashlard --check-config >/dev/null || : ;; esac
  for unit in $(systemctl list-units --plain --no-legend --state=active 'ashlard@*.service' | cut -d' ' -f1); do
    systemctl try-restart "$unit" || ashlard --check-config --node "$(echo "$unit" | tr -dc 0-9)" >/dev/null || :
  done
fi

%files
%license LICENSE packaging/client/NOTICE %{?ashlar_build:licences/cli/*}
%doc CHANGELOG.md CONTRIBUTING.md SECURITY.md docs
%{_bindir}/ashlar
%dir %{_datadir}/ashlar
%{_datadir}/ashlar/autoscale
%{_unitdir}/ashlar-autoscale.service
%{_unitdir}/ashlar-backup.service
%{_unitdir}/ashlar-backup.timer
%{_unitdir}/ashlar-mirror@.service
%{_mandir}/man1/ashlar.1*
%{_datadir}/bash-completion/completions/ashlar
%{_datadir}/fish/vendor_completions.d/ashlar.fish
%{_datadir}/zsh/site-functions/_ashlar

%files server
%license LICENSE packaging/client/NOTICE %{?ashlar_build:licences/server/*}
%doc CHANGELOG.md CONTRIBUTING.md SECURITY.md docs
%dir %{_sysconfdir}/ashlar
%config(noreplace) %{_sysconfdir}/ashlar/ashlar.yaml
%{_sbindir}/ashlard
%dir %{_datadir}/ashlar
%{_datadir}/ashlar/monitoring
%dir %(dirname %{plugins})
%dir %{plugins}
@PLUGIN_FILES@
%{_unitdir}/ashlar.target
%{_unitdir}/ashlard.service
%{_unitdir}/ashlard@.service
%{_unitdir}/system-ashlard.slice
%{_sysusersdir}/ashlar.conf
%{_mandir}/man8/ashlard.8*

%files devel
%license LICENSE packaging/client/NOTICE %{?ashlar_build:licences/dev/*}
%{_bindir}/ashlar-plugin-test
%{_bindir}/ashlar-sim
%{_includedir}/ashlar
%exclude %{_includedir}/ashlar/client.h
%{_includedir}/kit
%{_libexecdir}/ashlar
%dir %{_datadir}/ashlar
%{_datadir}/ashlar/*.thrift
%{_datadir}/ashlar/one_symbol.map
%{_datadir}/ashlar/template
%{_mandir}/man1/ashlar-plugin-test.1*
%{_mandir}/man1/ashlar-sim.1*
%{_libdir}/pkgconfig/ashlar-plugin.pc
%{?ashlar_build:/usr/lib/%{ashlar_triplet}/pkgconfig/ashlar-plugin.pc}

%files client-devel
%license LICENSE packaging/client/NOTICE %{?ashlar_build:licences/client/*}
%doc docs/examples/cpp/*
%dir %{_includedir}/ashlar
%{_includedir}/ashlar/client.h
%{_libdir}/cmake/ashlar-client
%{_libdir}/libashlar-client.a
%{_libdir}/pkgconfig/ashlar-client.pc

%if 0%{?ashlar_build:1} || %{has_rocksdb}
@OWN_PLUGINS@
%endif

%changelog
* @DATE@ @MAINTAINER@ - @VERSION@-1
- See CHANGELOG.md.
