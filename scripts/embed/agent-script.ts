// Joins `myelin/embedded` and the door for C into one plain script, which defines the global `myelin`.

import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { rolldown } from 'rolldown'
import { inAscii } from '../bundle.ts'
import { pageInput, pageOutput } from '../bundle-browser.ts'

/** Writes myelin-agent.js, and the same as myelin_agent.c. */
export async function layAgentScript(folder: string): Promise<void> {
  await using build = await rolldown(pageInput({ main: 'sdks/c/embed/main.ts' }))
  const { output } = await build.generate({
    ...pageOutput,
    format: 'iife',
    name: 'myelin',
    strict: true,
    codeSplitting: false,
  })
  assert.deepEqual(output[0].imports, [], 'an engine cannot import modules of Node.js')
  // Interfaces for C take a text up to its first zero byte.
  const script = inAscii(output[0].code).replaceAll('\0', '\\x00')
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'myelin-agent.js'), script)
  writeFileSync(join(folder, 'myelin_agent.c'), inC(script))
}

function inC(script: string): string {
  const octal = (one: string) => `\\${one.charCodeAt(0).toString(8).padStart(3, '0')}`
  // Two question marks can begin a trigraph.
  const lines = script.match(/.{1,4000}/gs)?.map((line) => line.replace(/[^ -~]|["\\?]/g, octal))
  return `/* myelin-agent.js. "npm run embed" writes this file. */
#include <stddef.h>
const char myelin_agent_script[] =
"${lines?.join('"\n"')}";
const size_t myelin_agent_script_size = sizeof myelin_agent_script - 1;
`
}
