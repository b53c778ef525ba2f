// What the commands of assistants need of the program that runs them.

import type { Socket } from 'node:net'
import type { CommandHost, MethodTypes } from '@myelin/command'

/** A connection to the door of a running agent. */
export interface AgentConnection<Methods extends MethodTypes<Methods>> extends AsyncDisposable {
  /** False after the agent has gone. Further calls fail then. */
  readonly isOpen: boolean
  /** Rejects with the error of the method and its code. */
  call<Method extends keyof Methods & string>(
    method: Method,
    params: Methods[Method]['params'],
    options?: { readonly signal?: AbortSignal | undefined },
  ): Promise<Methods[Method]['result']>
}

/** Reaches running agents by their homes, without reading a configuration. */
export interface AgentHost {
  /** The folder for data that belongs to this user and not to a single agent. */
  userFolder(): string
  /** What `net.connect` takes to reach the agent. */
  homeSocket(home: string): string
  /** Throws `NODE_DAEMON_ABSENT` if the agent is not running. */
  connectAgent<Methods extends MethodTypes<Methods>>(
    home: string,
  ): Promise<AgentConnection<Methods>>
}

export interface AssistantsCommandHost extends CommandHost, AgentHost {
  /** One call of a method that takes the connection over. */
  openCall(
    home: string,
    call: { readonly method: string; readonly params: object },
  ): Promise<{ readonly socket: Socket }>
  /** One call that loads next to nothing, for commands that start often. */
  callAgent<Methods extends MethodTypes<Methods>, Method extends keyof Methods & string>(
    home: string,
    method: Method,
    params: Methods[Method]['params'],
  ): Promise<Methods[Method]['result']>
  /** Stops the agent of a home, if it runs, and waits for its end. Throws `CLI_RUNNING`. */
  stopAgent(home: string): Promise<unknown>
  version(): Promise<string>
  /** Reads addresses as the agent would for a setting, such as `listen`. Throws `CLI_CONFIGURATION`. */
  readAddresses(setting: string, written: readonly string[]): Promise<readonly string[]>
  /** The text of this user's mesh key, which is created if there is none. */
  meshKey(): Promise<string>
  /** Replaces that key. Resolves with false if it is the same. */
  useMeshKey(text: string): Promise<boolean>
}
