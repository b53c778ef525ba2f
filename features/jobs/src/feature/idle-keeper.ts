// Answers a worker for an agent that keeps no jobs. Each worker asks every peer, and this answer needs none of the keeper's code.

import { join } from 'node:path'
import type { FeatureSlot } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { isStored } from '@myelin/storage'
import { closed, secondGreeting } from '../errors.ts'
import { workerCalls } from '../rpc/calls.ts'
import type { Greeting, LeaseTerms } from '../rpc/records.ts'
import { type ByteStream, RpcStream } from '../rpc/rpc-stream.ts'
import type { DeclinedWorkers } from './declined-workers.ts'
import type { JobsHost } from './host.ts'
import { jobsFile, resourceOf, workType } from './names.ts'

export interface IdleKeeperParts {
  readonly host: JobsHost
  readonly slot: Pick<FeatureSlot<RunningKeeper>, 'running' | 'open'>
  readonly declined: DeclinedWorkers
}

interface RunningKeeper {
  adopt(rpc: RpcStream, from: AgentId, greeting: Greeting): LeaseTerms | undefined
}

/** Resolves when the stream has ended. The feature opens if the worker may get jobs after all. */
export async function answerWorker(
  stream: ByteStream,
  from: AgentId,
  { host, slot, declined }: IdleKeeperParts,
): Promise<void> {
  const rpc = new RpcStream(stream, host.clock, from)
  if (!host.settings.jobs.servesPeers) return rpc.close(closed('agent'))
  const { path } = host.home
  let isGreeted = false
  rpc.serve(workerCalls.serve, async (greeting) => {
    if (isGreeted) throw secondGreeting()
    isGreeted = true
    const mayKeep = slot.running !== undefined || (path && isStored(join(path, jobsFile)))
    const mayWork = host.judge.gateOf(from)?.maySend(workType, resourceOf(greeting.queue))
    if (greeting.insists || mayKeep || !mayWork)
      return (await slot.open()).adopt(rpc, from, greeting)
    return void declined.add(from)
  })
  await rpc.start().ended
}
