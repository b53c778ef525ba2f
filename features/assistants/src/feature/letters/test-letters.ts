// The letters with which `myelin connect` tries the agent. They are of no interest to a person.

import type { Letter } from '../../letter.ts'

/** Any assistant can call itself like this, so only a letter that says nothing else counts. */
export function isTestLetter({ from, text, subject, choices }: Letter): boolean {
  const isBare = subject === undefined && choices === undefined
  return from.client === 'myelin-connect' && isBare && /^Test [0-9a-f]{16}$/.test(text)
}
