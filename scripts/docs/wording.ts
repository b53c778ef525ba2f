// Counts words that make the documentation hard to read. A sentence with "whoever" or "somebody" hides who acts: name the agent, the
// peer or the user, or address the reader as "you".

import { readFileSync } from 'node:fs'

const vague = /\b(?:anybody|everybody|nobody|somebody|whoever|whom)\b/gi

/** The manual has the field's words for these; CONTRIBUTING.md lists them. */
const privatePhrases = /\b(?:under\s+way|programs\s+of\s+others)\b/gi

/** Text that is copied from elsewhere: program output, names in code, titles of tests. */
const quoted = /^```[\s\S]*?^```|`[^`\n]*`(?: › ".*?")?|› ".*?"/gm

/** How many of these words stand in text that the sources supply, such as the settings. Lower a number, never raise it. */
const suppliedMax: Readonly<Record<string, number>> = {
  'lab/planted-bugs/README.md': 8,
  'docs/reference/configuration.md': 3,
}

export function* checkWording(pages: readonly string[]): Generator<string> {
  for (const page of pages) {
    const text = readFileSync(page, 'utf8').replace(quoted, '')
    for (const phrase of new Set(text.match(privatePhrases)))
      yield `${page} has "${phrase}": write the field's word, as CONTRIBUTING.md lists it`
    const found = text.match(vague) ?? []
    if (found.length > (suppliedMax[page] ?? 0))
      yield `${page} has ${found.length} times ${[...new Set(found)].join(', ')}: say who it is, or write "you"`
  }
}
