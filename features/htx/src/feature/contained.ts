// Nothing above the handler of a socket or a timer catches what it throws, so the process would end.

/** Returns the handler in a form that passes what it throws to `failed`, which ends one connection. */
export function contained<Given extends readonly unknown[]>(
  handler: (...given: Given) => unknown,
  failed: (cause: unknown) => void,
): (...given: Given) => void {
  return (...given) => {
    try {
      handler(...given)
    } catch (cause) {
      failed(cause)
    }
  }
}
