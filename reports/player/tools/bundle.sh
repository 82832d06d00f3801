#!/bin/sh
# Bundles the player and the course, each with the licences of its own libraries. Arguments go to esbuild.
set -e
bundle() { esbuild --bundle --minify --format=esm --target=es2022 --charset=utf8 --outdir=dist "$@"; }
preact="Includes Preact. $(cat node_modules/preact/LICENSE)"
# The package's own notice has links, and a page that stands alone has none.
xz="Includes xz-decompress by Tim Perry, with xzwasm (c) Steve Sanderson and walloc (c) 2020 Igalia, S.L., under the same
licence, and xz-embedded by Lasse Collin and Igor Pavlov, which is in the public domain."
bundle player=src/main.js --legal-comments=none --banner:js="/*! $preact $xz */" "$@"
bundle course=course/main.tsx --banner:js="/*! $preact Includes Marked. $(cat node_modules/marked/LICENSE) */" "$@"
