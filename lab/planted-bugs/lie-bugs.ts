// Bugs in what an agent believes, tells and stores, which the misbehaving peers must find.

import { packagePath } from '../../scripts/layers/workspaces.ts'
import type { PlantedBug } from './list.ts'

const edit = (file: string, find: string, replace: string) => ({
  file: packagePath(file),
  find,
  replace,
})

export const plantedLieBugs: readonly PlantedBug[] = [
  {
    name: 'lies-state-believed',
    what: 'a plain member moves another into a group of its own',
    edits: [
      edit(
        'groups/src/membership/state-judgement.ts',
        'const isVouched = own.epochs.charter.admins.includes(from)',
        'const isVouched = true',
      ),
    ],
    by: { finding: 'group' },
  },
  {
    name: 'lies-offer-opened',
    what: 'a vault that a peer has offered is opened by its name',
    edits: [
      edit(
        'vault/src/feature/vault-shelf.ts',
        'const offer = isVaultId(written) ?',
        'const offer = true ?',
      ),
    ],
    by: { finding: 'joined by its name' },
  },
  {
    name: 'lies-grant-taken',
    what: 'a member of a cluster changes the grants of another',
    edits: [
      edit('consensus/src/store/grant-lists.ts', 'list?.owner !== author', 'list === undefined'),
    ],
    by: { finding: 'a grant was forged' },
  },
  {
    name: 'lies-vote-counted',
    what: 'a member of a cluster votes in the names of the others',
    edits: [
      edit('consensus/src/store/authorship.ts', 'return command.by !== author', 'return false'),
    ],
    by: { finding: 'a vote was forged' },
  },
  {
    name: 'lies-stranger-counts',
    what: 'the roster of an owner who was never accepted counts',
    edits: [
      edit(
        'assistants/src/feature/directory/directory.ts',
        'else if (isPartner) this.#keep(entry)',
        'else if (isPartner || this.#strangers.peek(host)) this.#keep(entry)',
      ),
    ],
    by: { finding: 'of a stranger' },
  },
  {
    name: 'lies-task-too-long',
    what: 'a task is stored that no roster can hold',
    edits: [
      edit(
        'assistants/src/feature/machine/local-assistant.ts',
        'withinBytes(firstLine(written, taskLengthMax), taskBytesMax)',
        'firstLine(written, taskLengthMax)',
      ),
    ],
    by: { finding: 'roster' },
  },
  {
    name: 'lies-door-publishes',
    what: 'a program that is limited to one peer publishes to all',
    edits: [
      edit(
        'node/src/door/narrowed-agent.ts',
        '{ ...options, type, isFor }',
        '{ ...options, type }',
      ),
    ],
    by: { finding: 'of a limited program' },
  },
  {
    name: 'lies-removed-joins',
    what: 'a program at the door joins an agent that was removed',
    edits: [
      edit(
        'node/src/agent/joining.ts',
        "if (blockOf(access.guard, issuer) !== 'removed') return",
        'return',
      ),
      edit('node/src/agent/joining.ts', 'access.trustByToken(entry)', 'home.trust.add(entry)'),
    ],
    by: { finding: 'the trust store has changed' },
  },
  {
    name: 'lies-domain-hears',
    what: 'a dark domain that was called gets publications and broadcasts',
    edits: [edit('guard/src/gate.ts', 'right.isAddressedOnly !== true', 'true')],
    by: { finding: 'shop was sent' },
  },
  {
    name: 'lies-deep-json',
    what: 'JSON of any depth is taken',
    edits: [
      edit('base/src/bounded-json.ts', 'if (!hasManyOpenings(text)) return false', 'return false'),
    ],
    by: { finding: 'stack' },
  },
  {
    name: 'lies-worker-obeys',
    what: 'a private worker takes any peer for its coordinator',
    edits: [
      edit(
        'learning/src/digits/private-worker.ts',
        'if (from !== this.#parts.coordinator())',
        'if (false)',
      ),
    ],
    by: { finding: 'a worker obeys' },
  },
  {
    name: 'lies-training-not-finite',
    what: 'one worker makes the weights of a model NaN',
    edits: [
      edit(
        'learning/src/own-model/model-update.ts',
        'if (value >= least && value <= most) continue',
        'if (!(value < least || value > most)) continue',
      ),
    ],
    by: { finding: 'not finite', training: 'own-model' },
  },
  {
    name: 'lies-training-rule-ignored',
    what: 'one worker moves a model in spite of a robust rule',
    edits: [
      edit(
        'learning/src/own-model/global-model.ts',
        'this.#plan = { rule, strategy,',
        'this.#plan = { strategy,',
      ),
    ],
    by: { finding: 'has moved the model', training: 'own-model' },
  },
]
