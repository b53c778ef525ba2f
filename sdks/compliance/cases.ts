// Reads cases.txt, whose head describes it, and says which of its sections each language has to pass.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'

export interface Step {
  readonly program: string
  readonly command: string
  readonly result: string
}

export interface Section {
  readonly title: string
  /** The member of an agent in TypeScript that does the same. */
  readonly member: string | undefined
  readonly cases: { readonly title: string; readonly steps: readonly Step[] }[]
}

/** The titles of the sections that a package does not pass. The manual says so then. */
const lacking = {
  Python: [],
  Go: [],
  Java: [],
  Rust: [],
  C: ['Typed methods', 'Closing'],
} satisfies Record<string, readonly string[]>

export type Language = keyof typeof lacking

export const languages = Object.keys(lacking) as Language[]

export function sectionsOf(language: Language): Section[] {
  const lacks: readonly string[] = lacking[language]
  return readSections().filter(({ title }) => !lacks.includes(title))
}

export function readSections(): Section[] {
  const text = readFileSync(join(import.meta.dirname, 'cases.txt'), 'utf8')
  const sections: Section[] = []
  for (const block of text.trim().split('\n\n').slice(1)) {
    const [head = '', ...lines] = block.split('\n')
    if (head.startsWith('## ')) {
      const [title = '', member] = head.slice(3).split(': ')
      sections.push({ title, member, cases: [] })
    } else sections.at(-1)?.cases.push({ title: head.slice(2), steps: lines.map(readStep) })
  }
  return sections
}

function readStep(line: string): Step {
  const [before = '', result = ''] = line.split(' => ')
  return { program: before.slice(0, 1), command: before.slice(2), result }
}
