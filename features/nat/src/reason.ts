// Turns an error into a reason that people read within a sentence.

import { isError } from '@myelin/base'

export function reasonOf(error: unknown): string {
  return isError(error) ? error.message : String(error)
}
