#!/usr/bin/env bash
# Installs Debian's packages without starting their services. Requires root.
set -euo pipefail

apt-get update -q
policy=/usr/sbin/policy-rc.d
if [ ! -e "$policy" ]; then
  trap 'rm "$policy"' EXIT
  printf '#!/bin/sh\nexit 101\n' > "$policy" && chmod +x "$policy"
fi
DEBIAN_FRONTEND=noninteractive apt-get install -qy --no-install-recommends "$@"
