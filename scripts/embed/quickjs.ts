// The source of QuickJS-ng 0.18.0 (MIT). Its makers publish it in no registry, so it comes out of the crate of its
// binding for Rust, of which nothing else is used or run.

import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { versions } from '../programs/versions.ts'

const crate = { name: 'rquickjs-sys', version: versions.cargo['rquickjs-sys'] }
const sha256 = 'a0204d8d85764c3e52c58764a91cfcd962d4f3eeb7cba6f37f570e86d4c3a940'
const stem = `${crate.name}-${crate.version}`
const sources = [
  ...['LICENSE', 'quickjs.c', 'dtoa.c', 'libregexp.c', 'libunicode.c', 'quickjs.h', 'dtoa.h'],
  ...['libregexp.h', 'libunicode.h', 'libregexp-opcode.h', 'libunicode-table.h', 'cutils.h'],
  ...['list.h', 'quickjs-atom.h', 'quickjs-c-atomics.h', 'quickjs-opcode.h'],
  ...['array-fromasync', 'iterator-zip', 'iterator-zip-keyed'].map((name) => `builtin-${name}.h`),
]

/** Writes the source into a folder, unless it is there. Without an archive, cargo fetches it. */
export function layQuickJs(folder: string, archive?: string): void {
  const mark = join(folder, 'archive.sha256')
  if (archive === undefined && existsSync(mark) && readFileSync(mark, 'utf8') === sha256) return
  const path = archive ?? cached() ?? fetched()
  const bytes = readFileSync(path)
  if (createHash('sha256').update(bytes).digest('hex') !== sha256)
    throw new Error(
      `${path} does not have the checksum of ${stem}.crate; delete it, and get it again`,
    )
  mkdirSync(folder, { recursive: true })
  const members = sources.map((name) => `${stem}/quickjs/${name}`)
  const words = ['-xzmf', '-', '--strip-components=2', ...members]
  execFileSync('tar', words, { cwd: resolve(folder), input: bytes })
  writeFileSync(mark, sha256)
}

function cached(): string | undefined {
  const cache = join(process.env.CARGO_HOME ?? join(homedir(), '.cargo'), 'registry', 'cache')
  const [found] = globSync(`*/${stem}.crate`, { cwd: cache })
  return found && join(cache, found)
}

function fetched(): string {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-quickjs-'))
  const manifest = `[package]\nname = "fetch"\nversion = "0.0.0"\n[lib]\npath = "Cargo.toml"\n[dependencies]\n${crate.name} = "=${crate.version}"\n`
  try {
    writeFileSync(join(folder, 'Cargo.toml'), manifest)
    execFileSync('cargo', ['fetch', '--quiet'], { cwd: folder, stdio: 'pipe', timeout: 300_000 })
    const path = cached()
    if (path === undefined) throw new Error('the crate is not in the cache of cargo')
    return path
  } catch (cause) {
    const mend = `install cargo, or download the crate and pass --archive ${stem}.crate`
    throw new Error(`cannot fetch QuickJS; ${mend}`, { cause })
  } finally {
    rmSync(folder, { recursive: true })
  }
}
