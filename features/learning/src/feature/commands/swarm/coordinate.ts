// myelin swarm coordinate: runs the coordinator of a training as one process. `myelin swarm` starts it. You can also
// start it yourself on a machine of its own, so that workers elsewhere join with its tokens.

import { type DefineCommand, defineCommand } from '@myelin/command'
import { CoordinatorRecord } from '../../dashboard/coordinator-record.ts'
import type { TrainingHost } from '../../host.ts'
import { coordinateTraining } from '../../swarm/coordinate-training.ts'
import { standbyOptions } from '../../swarm/coordinators.ts'
import type { CoordinatorLine } from '../../swarm/events.ts'
import { swarmMeshOptions } from '../../swarm/mesh-options.ts'
import { orParentGone } from '../../swarm/parent.ts'
import { trainingOptions } from '../../swarm/training-options.ts'

const define: DefineCommand<TrainingHost> = defineCommand

export const swarmCoordinate = define({
  name: 'swarm coordinate',
  summary: 'Coordinate a training swarm: hand out tasks and average the results.',
  details: [
    'Prints its addresses, and a join token for each worker. Send the tokens over a channel that you trust.',
    'With --discovery mdns, workers need no token. Workers with the same mesh key (see "myelin mesh key") find the coordinator in the local network.',
    'With --home, it stores finished rounds and its workers, so you can stop and restart it.',
    'With --standbys 2, two further coordinators follow the training, and one of them takes over if this one fails. Start them with the same training options and --join. Each worker then needs a token of each coordinator.',
  ],
  options: {
    ...trainingOptions,
    listen: {
      kind: 'text',
      value: 'ADDRESS',
      repeats: true,
      describes: 'Address to listen on (default /ip4/127.0.0.1/tcp/0).',
    },
    home: {
      kind: 'text',
      value: 'DIR',
      describes: 'Folder for keys, trust and finished rounds (default: in memory).',
    },
    record: {
      kind: 'text',
      value: 'DIR',
      describes: 'Folder for what "myelin dashboard --home DIR" shows (default: that of --home).',
    },
    audit: {
      kind: 'flag',
      describes: 'Record in the audit log of --home what each round costs in privacy.',
    },
    ...standbyOptions,
    ...swarmMeshOptions,
    tokens: {
      kind: 'text',
      value: 'N',
      describes: 'Number of join tokens (default: one per worker, none with --discovery).',
    },
  },
  examples: [
    'myelin swarm coordinate --agents 3 --listen /ip4/127.0.0.1/tcp/4001 --home ./swarm',
    'myelin swarm coordinate --agents 3 --standbys 2',
  ],
  run: async ({ host, options, output, signal }) => {
    const folder = options.record ?? options.home
    await using record = folder === undefined ? undefined : new CoordinatorRecord(folder, options)
    const stopped = orParentGone(signal)
    await coordinateTraining(options, {
      host,
      signal: stopped,
      onPlan: async (plan) => await record?.open(plan),
      onTurn: (turn) => record?.onTurn(turn),
      say: (line) => {
        record?.hear(line)
        output.record(line, () => lineText(line))
      },
    }).catch((error: unknown) => {
      if (!stopped.aborted) record?.fail(error)
      throw error
    })
    return 0
  },
})

function lineText(line: CoordinatorLine): string {
  switch (line.event) {
    case 'listening':
      return line.addresses.map((address) => `listening on ${address}`).join('\n')
    case 'token':
      return `join token: ${line.token}`
    case 'standby-token':
      return `token for another coordinator (--join): ${line.token}`
    case 'standby':
      return `standing by: ${line.agent}`
    case 'connected':
      return `connected: ${line.name} ${line.agent} (${line.security} over ${line.transport})`
    case 'swarm':
      return line.swarm.kind === 'round-finished'
        ? `round ${line.swarm.round}: accuracy ${(line.swarm.accuracy * 100).toFixed(2)} % from ${line.swarm.updates} updates`
        : `${line.swarm.kind}${'worker' in line.swarm ? ` ${line.swarm.worker}` : ''}`
    case 'refusals': {
      const { 'agent-joined': _, ...refusals } = line.counts
      return `refusals: ${JSON.stringify(refusals)}`
    }
    case 'finished':
      return `finished: accuracy ${(line.outcome.accuracy * 100).toFixed(2)} %`
  }
}
