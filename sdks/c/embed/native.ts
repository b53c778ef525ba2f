// The system calls that myelin_embed.c gives the script. They throw an `Error` with the system's words.
// A text is passed as UTF-8 with a zero byte.

export interface Native {
  /** The socket at which the program waits. */
  readonly door: number
  readonly home?: string
  readonly name?: string
  /** Set if the host signs. */
  readonly publicKey?: Uint8Array
  random(target: Uint8Array): void
  now(): number
  /** A socket that is connecting with one of the name's addresses. Undefined if it has no further one. */
  dial(port: number, attempt: number, name: Uint8Array): number | undefined
  /** Why a socket has not connected. */
  fault(socket: number): string | undefined
  /** Empty at the end, and undefined if nothing has arrived. */
  receive(socket: number): Uint8Array | undefined
  /** Returns how many bytes the system has taken. */
  send(socket: number, bytes: Uint8Array): number
  end(socket: number): void
  close(socket: number): void
  /** `sockets` is an array of `struct pollfd`. */
  poll(timeoutMs: number, sockets?: Uint8Array): void
  /** Locks the home. */
  open(): void
  /** The size of the home's file, or undefined if there is none. Fills `target`. */
  read(target?: Uint8Array): number | undefined
  write(offset: number, bytes: Uint8Array): void
  replace(bytes: Uint8Array): void
  release(): void
  sign(message: Uint8Array): Uint8Array
  log(line: Uint8Array): void
}

export function cText(text: string): Uint8Array {
  return new TextEncoder().encode(`${text}\0`)
}
