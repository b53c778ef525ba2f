import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { test } from 'node:test'
import { versions } from '../programs/versions.ts'

test('each program in Go or Rust is built with a version of the table', () => {
  const folders = '{lab,scripts,{packages,features,integrations,runtime}/*/test}'
  const exclude = (path: string) => /(?:node_modules|dist|target)$/.test(path)
  const modules = globSync(`${folders}/**/go.mod`, { exclude }).map((path) => ({
    path,
    text: readFileSync(path, 'utf8'),
  }))
  const pins = Object.entries(versions.go).map(([name, version]) => `${name} v${version}`)
  for (const { path, text } of modules)
    assert.ok(
      pins.some((pin) => text.includes(pin)),
      path,
    )
  for (const pin of pins)
    assert.ok(
      modules.some(({ text }) => text.includes(pin)),
      pin,
    )
  const locked = readFileSync('packages/bbs/test/zkryptium/Cargo.lock', 'utf8')
  assert.ok(locked.includes(`name = "zkryptium"\nversion = "${versions.cargo.zkryptium}"`))
})
