// An answer that a person has typed. It is parsed as JSON, but a choice such as 1 or true is text.

import { hasReason } from '@myelin/base'

/** `word` is what was typed. A wait with choices refuses any other value before it is stored. */
export async function answerTyped(
  { value, word }: { readonly value: unknown; readonly word: string | undefined },
  send: (value: unknown) => Promise<unknown>,
): Promise<void> {
  try {
    await send(value)
  } catch (error) {
    if (!hasReason(error, 'no_such_choice') || word === undefined || word === value) throw error
    await send(word)
  }
}
