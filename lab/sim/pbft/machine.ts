// A machine with an honest member of a PBFT cluster.

import {
  type PbftMessage,
  PbftNode,
  type PbftOptions,
  type PbftReady,
  type PbftRecord,
  type StateMachine,
} from '@myelin/consensus'
import type { Simulation } from '@myelin/testkit'
import { RecordMachine } from '../record-machine.ts'
import { simulatedKeys } from './keys.ts'
import type { Ledger } from './ledger.ts'

export interface MachineParts {
  readonly id: string
  readonly members: readonly string[]
  readonly options: Partial<PbftOptions>
  readonly simulation: Simulation
  readonly ledger: Ledger
  post(to: string, message: PbftMessage): void
}

type Machine = RecordMachine<PbftNode, PbftMessage, PbftReady, PbftRecord>
/** With the members that it can prove to have lied. */
export type PbftMachine = Machine & { readonly accused: ReadonlySet<string> }

export function pbftMachine({
  id,
  members,
  options,
  simulation,
  ledger,
  post,
}: MachineParts): PbftMachine {
  const accused = new Set<string>()
  const member = { id, cluster: 'sim', members, options, keys: simulatedKeys(id) }
  const machine: Machine = new RecordMachine({
    id,
    simulation,
    random: simulation.random(`pbft/${id}`),
    boot: (records) => new PbftNode({ ...member, records, machine: countingMachine(id, ledger) }),
    handle: (_, { records, messages, executed, evidence }) => {
      for (const execution of executed) ledger.executed(id, execution)
      for (const { first } of evidence) accused.add(first.node)
      for (const { to, message } of messages) post(to, message)
      return records.some(({ kind }) => kind === 'stable')
    },
    saved: (node, ready) => {
      machine.act(() => node.saved(ready))
      for (const { to, message } of ready.afterSave) if (to !== id) post(to, message)
    },
  })
  return Object.assign(machine, { accused, toString: () => describe(machine) })
}

/** For the report of a violation. */
function describe({ id, node }: Machine): string {
  if (node === undefined) return `${id} is down`
  const { epoch, members, view, primary, executed, stable } = node
  const place = `view ${view} of ${primary} in epoch ${epoch} of ${members.join('')}`
  return `${id} in ${place}, ${executed} executed, ${stable} stable`
}

/** Its state says which commands it got, in which order. */
export function countingMachine(id: string, ledger: Ledger | undefined): StateMachine {
  let [count, state] = [0, 0]
  return {
    apply: (command) => {
      count += 1
      state = command.reduce((hash, byte) => Math.imul(hash ^ byte, 0x01000193), state ^ count)
      ledger?.applied(id, count, state, command)
      return Uint8Array.of(count & 0xff)
    },
    snapshot: () => {
      const view = new DataView(new ArrayBuffer(8))
      view.setUint32(0, count)
      view.setInt32(4, state)
      return new Uint8Array(view.buffer)
    },
    restore: (snapshot) => {
      const view = new DataView(snapshot.buffer, snapshot.byteOffset, 8)
      count = view.getUint32(0)
      state = view.getInt32(4)
      ledger?.restored(id, count, state)
    },
  }
}
