// How far a letter of the person has come, in words. Pure.

import type { SentLetter } from '@myelin/assistants'

export function deliveryText(what: 'answer' | 'letter', sent: SentLetter): string {
  const { to, state, note, isAway } = sent
  if (state === 'refused') return `Your ${what} to ${to} was refused: ${note}`
  if (state === 'held') return `Your ${what} to ${to} is not sent yet: ${note}`
  if (isAway) return `Your ${what} waits for ${to}, which is away.`
  if (state === 'sent') return `Your ${what} is on its way to ${to}.`
  return `Your ${what} is in the inbox of ${to}.`
}
