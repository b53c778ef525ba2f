// Settings for the mesh.

import {
  choice,
  flag,
  group,
  integer,
  milliseconds,
  pathForm,
  second,
  text,
  texts,
} from '@myelin/feature'
import { gossipDefaults, topologyShapes } from '@myelin/overlay/basics'
import { positionForm, roleForm } from './setting-forms.ts'

const peers = (value: number) => ({ default: value, min: 1, max: 64, unit: 'peers' })
const heartbeats = (value: number) => ({ default: value, min: 1, max: 60, unit: 'heartbeats' })

export const meshSettings = group(
  'The mesh, whose members keep track of each other; see docs/concepts/mesh.md.',
  {
    isOn: flag('Be a member of a mesh.', { default: false }),
    view: choice(
      'Know all members (full), or a few, and look others up when they are needed (bounded); see docs/guides/networks/large-meshes.md. It must be the same at all members.',
      { choices: ['full', 'bounded'], default: 'full' },
    ),
    routing: choice(
      'With a bounded view: answer the lookups of other members (server), never do (client), or do unless this agent is seen behind a NAT (auto).',
      { choices: ['auto', 'server', 'client'], default: 'auto' },
    ),
    probeMs: integer(
      'How often a neighbour is probed. Choose a longer time for a mesh with poor connections.',
      milliseconds(second, 100, 60 * second),
    ),
    admission: choice(
      'Ignore mesh passes (ignore), or trust agents that show a pass of your mesh key, and show one too (accept).',
      {
        choices: ['ignore', 'accept'],
        default: 'ignore',
      },
    ),
    keyFile: text(
      'File with the mesh key (default: your own key, which is created at its first use).',
      {
        default: undefined,
        form: pathForm,
      },
    ),
    roles: texts('Roles that the pass of this agent asks others to give it.', {
      default: ['member'],
      form: roleForm,
      itemsMax: 16,
    }),
    heartbeatMs: integer(
      'How often messages are offered to members that may have missed them.',
      milliseconds(gossipDefaults.heartbeatMs, 100, 60 * second),
    ),
    historyLength: integer(
      'How long messages are kept for members that missed them.',
      heartbeats(gossipDefaults.historyLength),
    ),
    historyGossip: integer(
      'How long messages are offered to members that may have missed them.',
      heartbeats(gossipDefaults.historyGossip),
    ),
    meshN: integer(
      'Number of peers to which each message is sent at once.',
      peers(gossipDefaults.meshN),
    ),
    meshLow: integer(
      'If fewer peers than this get each message directly, more are added.',
      peers(gossipDefaults.meshLow),
    ),
    meshHigh: integer(
      'If more peers than this get each message directly, some are removed.',
      peers(gossipDefaults.meshHigh),
    ),
    topology: choice(
      'The shape of the mesh, which decides which members keep a session with each other.',
      {
        choices: topologyShapes,
        default: 'mesh',
      },
    ),
    position: text('Position of the agent, for the topology geographic.', {
      default: undefined,
      form: positionForm,
    }),
    hubs: texts('Names or ids of members that are in the centre while they are available.', {
      default: [],
    }),
  },
)
