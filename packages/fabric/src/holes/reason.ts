// Turns an error into a reason that people read within a sentence.

export function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
