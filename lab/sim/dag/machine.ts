// A machine with an honest member of a DAG.

import {
  type DagMessage,
  DagNode,
  type DagOptions,
  type DagReady,
  type DagRecord,
  isHoldingAllowed,
} from '@myelin/consensus'
import type { SeededRandom, Simulation } from '@myelin/testkit'
import { simulatedKeys } from '../pbft/keys.ts'
import { RecordMachine } from '../record-machine.ts'
import type { DagLedger } from './ledger.ts'

/** How often all records are written anew. */
const replaceChance = 0.05

export interface DagMachineParts {
  readonly id: string
  readonly members: readonly string[]
  readonly options: Partial<DagOptions>
  readonly simulation: Simulation
  readonly ledger: DagLedger
  post(to: string, message: DagMessage): void
}

export type DagMachine = RecordMachine<DagNode, DagMessage, DagReady, DagRecord>

export function dagMachine(parts: DagMachineParts): DagMachine {
  const { id, members, simulation, ledger, post } = parts
  const random = simulation.random(`dag/${id}`)
  const send = (messages: DagReady['messages']) => {
    for (const { to, message } of messages)
      for (const one of to === undefined ? members : [to]) if (one !== id) post(one, message)
  }
  const machine: DagMachine = new RecordMachine({
    id,
    simulation,
    random,
    boot: (records) => {
      ledger.started(id)
      return dagNode({ ...parts, records, random })
    },
    handle: (node, ready) => {
      for (const decided of ready.decided) ledger.decided(id, node.idOf(decided.vertex), decided)
      for (const { vertex, isWon } of ready.outcomes)
        ledger.ended(id, node.idOf(vertex), vertex, isWon)
      for (const evidence of ready.evidence) ledger.accused(id, evidence)
      send(ready.messages)
      return ready.records.length > 0 && random.chance(replaceChance)
    },
    saved: (node, ready) => {
      send(ready.afterSave)
      machine.act(() => node.saved(ready))
    },
  })
  return machine
}

export function dagNode({
  id,
  members,
  options,
  records,
  random,
}: Pick<DagMachineParts, 'id' | 'members' | 'options'> & {
  readonly records: readonly DagRecord[]
  readonly random: SeededRandom
}): DagNode {
  return new DagNode({
    id,
    members,
    options,
    records,
    name: 'sim',
    rule: isHoldingAllowed,
    keys: simulatedKeys(id),
    random: () => random.fraction(),
  })
}
