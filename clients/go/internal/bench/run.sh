#!/bin/sh
# Compares the library with Thrift's generated code. Start `ashlar playground --keep DIR`, and run: . DIR/env;
# clients/go/internal/bench/run.sh
# It needs Debian's golang-thrift-dev and thrift-compiler, and builds in GOPATH mode because they do not support modules.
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
