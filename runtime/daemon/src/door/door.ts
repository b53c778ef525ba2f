// The interface of a door.

import type { Logger } from '@myelin/base'
import type { DoorLimits } from '@myelin/door'
import type { ByteStream } from '@myelin/transport'
import type { ControlParts } from '../control/control-parts.ts'

export interface DoorOptions {
  readonly logger?: Logger
  /** With it, a program that shows the key of this home is a command. */
  readonly commands?: ControlParts & { readonly home: string }
}

export interface Door extends AsyncDisposable {
  /** Listens on a socket. Programs there share the agent. */
  listen(path: string): Promise<void>
  /** Serves one program, which owns the agent unless `only` says less. Resolves when it has gone. */
  serve(stream: ByteStream, only?: DoorLimits): Promise<void>
  /** Undefined if no program is there, commands aside. Otherwise it resolves when the last one has gone. */
  vacated(): Promise<void> | undefined
  /** Says that the agent is closing. Channels then end with the connection, and not as if they were complete. */
  closing(): void
}
