// Assistants and the owner at an agent in another process, through its door.

import { resolve } from 'node:path'
import { noTracer } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import type { Assistant, Newcomer } from '../../assistant.ts'
import type { MachineOwner } from '../../machine-owner.ts'
import type { AssistantMethods } from '../control/assistant-protocol.ts'
import type { AgentConnection } from './command-host.ts'

type Control = AgentConnection<AssistantMethods>

const lookMs = 1000

/** Joins as an assistant. It leaves when it is disposed, which also closes the connection. */
export async function joinRemotely(
  control: Control,
  newcomer: Newcomer & {
    /** The process of the client, by which its hooks find this assistant. */
    readonly process?: number | undefined
  },
): Promise<Assistant> {
  const { name, client, folder, project, process, isGuest } = newcomer
  const params = {
    client,
    ...(name === undefined ? {} : { name }),
    ...(project === undefined || project === '' ? {} : { project }),
    ...(folder === undefined ? {} : { folder: resolve(folder) }),
    ...(process === undefined ? {} : { process }),
    ...(isGuest === undefined ? {} : { isGuest }),
  }
  const { desk: token, id, address } = await control.call('assistant-join', params)
  const call = caller(control, token)
  return {
    id,
    address,
    who: () => call('who', {}),
    send: (draft) => call('send', draft),
    sendToProject: (draft) => call('sendToProject', draft),
    inbox: (options = {}) => call('inbox', options),
    read: (ids, options) => call('read', { ids, ...options }),
    shown: (ids) => call('shown', { ids }),
    wait: ({ signal, ...given }) => call('wait', given, signal),
    announceAgain: (cursors, listener) => call('announceAgain', { cursors, listener }),
    ask: (question) => call('ask', question),
    lease: (wish) => call('lease', wish),
    release: (pattern) => call('release', { pattern }),
    leases: () => call('leases', {}),
    status: (news = {}) => call('status', news),
    prompted: () => call('prompted', {}),
    begin: (name, parent) => noTracer.begin(name, { kind: 'server', parent }),
    [Symbol.asyncDispose]: () => control[Symbol.asyncDispose](),
  }
}

/** The person who owns the machine. It has to ask for changes, so `watch` looks every second. */
export function remoteOwner(control: Control): MachineOwner {
  const call = caller(control, undefined)
  return {
    overview: () => call('overview', {}),
    thread: (id) => call('thread', { id }),
    answer: (id, text) => call('answer', { id, text }),
    write: (draft) => call('write', draft),
    decide: (id, isAllowed) => call('decide', { id, isAllowed }),
    setApproving: (isApproving) => call('setApproving', { isApproving }),
    endLease: ({ project, pattern, holder }) => call('endLease', { project, pattern, holder }),
    watch: (changed) => {
      let timer = systemClock.setTimer(lookMs, tell)
      function tell() {
        changed()
        timer = systemClock.setTimer(lookMs, tell)
      }
      return { [Symbol.dispose]: () => timer.cancel() }
    },
  }
}

function caller(control: Control, token: string | undefined) {
  return async <Value>(name: string, given: object, signal?: AbortSignal): Promise<Value> => {
    const named = token === undefined ? {} : { desk: token }
    const written = Object.fromEntries(
      Object.entries(given).filter(([, value]) => value !== undefined),
    )
    const options = signal === undefined ? {} : { signal }
    const { value } = await control.call(
      'assistant-call',
      { ...named, call: name, given: written },
      options,
    )
    return value as Value
  }
}
