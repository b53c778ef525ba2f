// What scripts/no-error-text.grit checks in TypeScript.
// inputs: sdks/python/src/**/*.py

import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { test } from 'node:test'

const text = String.raw`(?:(?:\w+\.)?message\b|str\((?:error|cause)\))`
const reading = new RegExp(
  String.raw`["'] (?:not )?in ${text}|${text}(?:\.(?:startswith|endswith|find)\(| [!=]= ["'])|\.(?:search|match|fullmatch)\(.*${text}`,
)

/** The files whose source of errors gives nothing but text. */
const adapters = {
  '_loop_steps.py': 'asyncio, and libraries that block its loop',
  '_piece_client.py': 'peers offer a large answer in the text of a refusal',
  '_step_execution.py': 'asyncio',
  'errors.py': 'an agent of 0.4.0',
  'flower.py': 'Flower',
}

test('only adapters read the text of an error; other code asks for its code, reason or data', () => {
  const readers = globSync(join(import.meta.dirname, '../src/**/*.py'))
    .filter((path) => reading.test(readFileSync(path, 'utf8')))
    .map((path) => basename(path))
  assert.deepEqual(readers.sort(), Object.keys(adapters))
})
