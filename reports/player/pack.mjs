// Packs a compiled engine as pages hold it: node reports/player/pack.mjs MODULE.wasm FILE
// The file's first line is the build that the engine belongs to; xz in base64 follows.

import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { ask } from './src/engine.js';

const [, , from, to] = process.argv;
const module = readFileSync(from);
// WebAssembly has no alignment for `pb` to exploit. A page allocates the whole dictionary.
const options = ['--check=crc32', `--lzma2=preset=9e,lc=4,pb=0,dict=${module.length}`, '--threads=1', '--stdout'];
const packed = execFileSync('xz', [...options, from], { maxBuffer: module.length + 1000 });
const { exports } = new WebAssembly.Instance(new WebAssembly.Module(module), {});
const { build } = JSON.parse(ask(exports, 'build'));
const text = `${build}\n${packed.toString('base64')}`;
// Cargo compiles Squall again whenever the file is written.
if (!existsSync(to) || readFileSync(to, 'utf8') !== text) {
  writeFileSync(`${to}.part`, text);
  renameSync(`${to}.part`, to);
}
console.log(`${to}: ${(module.length / 1e6).toFixed(2)} MB, packed ${(packed.length / 1e6).toFixed(2)} MB, of build ${build}`);
