// Settings for mixes, which hide whose mail arrives where.

import { agentIdForm, choice, flag, group, integer, texts } from '@myelin/feature'

const hour = 3_600_000

export const mixSettings = group(
  'The mixnet, which hides whose mail arrives where; see docs/guides/hiding/mixnet.md.',
  {
    isOn: flag('Mix the packets of other members of the mesh.', { default: true }),
    delayMs: integer('How long each agent holds back a packet on average.', {
      default: 50,
      min: 0,
      max: 60_000,
      unit: 'ms',
    }),
    coverMs: integer(
      'Send a packet this often on average, whether there is mail or not, so that others cannot tell; 0 for mail only.',
      { default: 0, min: 0, max: hour, unit: 'ms' },
    ),
    mode: choice(
      'Which mail goes through mixes without naming that path: `strict` for all, `balanced` for all but that to agents that you have trusted yourself, `performance` for that to strict agents.',
      { choices: ['performance', 'balanced', 'strict'], default: 'performance' },
    ),
    keyExchange: choice(
      'The packets that this agent sends: `hybrid` is post-quantum and has 7,944 bytes, `x25519` has 2,048, and `sphinx`, the format of Katzenpost, 2,540. Use one kind in the whole mesh, as a packet hides only among those of its length.',
      { choices: ['hybrid', 'x25519', 'sphinx'], default: 'hybrid' },
    ),
    authorities: texts(
      'Ids of agents that sign lists of mixes. Only mixes that most of them name are used; without any, every member is.',
      { default: [], form: agentIdForm, itemsMax: 16 },
    ),
    listed: texts('Ids of the mixes that this agent signs as an authority.', {
      default: [],
      form: agentIdForm,
      itemsMax: 1024,
    }),
    peerRate: integer('How many packets one peer may bring in a second.', {
      default: 200,
      min: 1,
      max: 1_000_000,
      unit: 'packets',
    }),
    threads: integer(
      'Threads that open packets while there are many; 0 for one on each core, 1 for none but that of the agent.',
      { default: 0, min: 0, max: 256, unit: 'threads' },
    ),
    drawsDelays: flag(
      'Draw the delays of packets by lot, with a mean of `delayMs`, instead of taking those that senders choose. Others can check them with `myelin mix audit`.',
      { default: false },
    ),
  },
)
