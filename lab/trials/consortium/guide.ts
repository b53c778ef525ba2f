// The commands and the blocks of the guide, so that the trial runs what the reader does.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

const text = readFileSync(join(import.meta.dirname, '../../../docs/guides/consortium.md'), 'utf8')
const commands = [...text.matchAll(/^(\w+)\$ (.*)$/gm)].map(([, prompt = '', line = '']) => ({
  prompt,
  line,
  isUsed: false,
}))

/** Returns the one line for this machine that has these words. */
export function guideLine(machine: string, words: string): string {
  const prompts = [machine, 'all', ...(machine === 'lab' ? [] : ['sites'])]
  const [found, ...others] = commands.filter(
    ({ prompt, line }) =>
      prompts.includes(prompt) && line.replace(/^myelin /, '').startsWith(words),
  )
  assert.ok(found && others.length === 0, `the guide needs one line "${words}" for ${machine}`)
  found.isUsed = true
  return found.line
}

export function guideBlock(language: string): string {
  const block = text.split(`\`\`\`${language}\n`)[1]?.split('```')[0]
  return block ?? assert.fail(`the guide has no block of ${language}`)
}

export function unusedLines(): string[] {
  return commands.filter(({ isUsed }) => !isUsed).map(({ line }) => line)
}
