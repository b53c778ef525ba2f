// The pieces of a message above the packet limit have the type of that message with a suffix
// (spec/sdk-protocol.md, "Tensors in pieces"). It is no valid name, so no program can
// register it, and mail, publications and envelopes cannot have it.

const suffix = '+pieces'

/** Whether messages of this type are pieces of others. */
export function isPieceType(type: string): boolean {
  return type.endsWith(suffix)
}

/** The type whose permissions, capabilities and rates apply. Any other type stands for itself. */
export function wholeTypeOf(type: string): string {
  return isPieceType(type) ? type.slice(0, -suffix.length) : type
}
