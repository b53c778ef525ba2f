// The methods of an agent, as a command calls them.

import { connectCommand } from '@myelin/door/command'
import type { ItemOf } from '@myelin/feature/calls'
import type { ControlMethod, ControlMethods } from './control-protocol.ts'

/** Calls the methods of a running agent through its door, or of an agent in this process. */
export interface Control extends AsyncDisposable {
  /** False after the daemon has gone. Further calls fail then. */
  readonly isOpen: boolean
  /** Rejects with the error of the method and its code. */
  call<Method extends ControlMethod>(
    method: Method,
    params: ControlMethods[Method]['params'],
    options?: { readonly signal?: AbortSignal | undefined },
  ): Promise<ControlMethods[Method]['result']>
  /** Resolves when a method that streams has begun. Leaving the loop ends it. */
  follow<Method extends ControlMethod>(
    method: Method,
    params: ControlMethods[Method]['params'],
    options?: { readonly signal?: AbortSignal | undefined },
  ): Promise<AsyncIterableIterator<ItemOf<ControlMethods[Method]['result']>>>
}

/** Connects to the running agent of a home. Throws `NODE_DAEMON_ABSENT` if there is none. */
export const connectControl = connectCommand as (home: string) => Promise<Control>
