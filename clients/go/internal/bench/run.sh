#!/bin/sh
# Compares the library with generated code: . DIR/env; clients/go/internal/bench/run.sh     DIR: of `ashlar playground --keep DIR`
# Needs Debian's golang-thrift-dev and thrift-compiler, which are not made for modules.
set -eu
root=$(cd "$(dirname "$0")/../../../.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
module=$work/src/$(sed -n 's/^module //p' "$root/clients/go/go.mod")
mkdir -p "$(dirname "$module")"
ln -s "$root/clients/go" "$module"
thrift --gen go -out "$work/src" "$root/interfaces/thrift/ashlar.thrift"
cd "$module/internal/bench"
GO111MODULE=off GOPATH="$work:/usr/share/gocode" go build -tags bench -o "$work/bench" .
"$work/bench"
