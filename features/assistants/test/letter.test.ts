import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { AgentKeys, openEnvelope, signEnvelope } from '@myelin/identity'
import { encodeMsgpack } from '@myelin/wire'
import {
  type AssistantClaim,
  type Credentials,
  openLetter,
  stateAssistant,
  stateMachine,
  writeLetter,
} from '../src/index.ts'

const [owner, laptop, reviewer, author, stranger] = Array.from({ length: 5 }, () =>
  AgentKeys.generate(systemRandom),
) as [AgentKeys, AgentKeys, AgentKeys, AgentKeys, AgentKeys]
const nowMs = 1_800_000_000_000
const parts = { nowMs, random: systemRandom }
const claim: AssistantClaim = { name: 'reviewer', client: 'claude', project: 'shop' }

async function credentials(signer = laptop, by = owner): Promise<Credentials> {
  return {
    machine: await stateMachine(
      { machine: 'laptop', owner: 'anna' },
      { ...parts, signer: by, about: laptop.agent },
    ),
    assistant: await stateAssistant(claim, { ...parts, signer, about: reviewer.agent }),
  }
}

async function letterOf(signer: AgentKeys, text = 'The tests pass.') {
  return await writeLetter({ text }, { ...parts, signer, to: author.agent })
}

test('a letter says who wrote it, for whom they work and on which machine', async () => {
  const { id, letter } = await letterOf(reviewer)
  const opened = openLetter({ letter, ...(await credentials()) }, laptop.agent)
  assert.ok(opened.ok)
  const { from, text, thread, chain, hops, sentMs } = opened.value
  assert.deepEqual(
    { id: opened.value.id, text, thread, chain, hops, sentMs },
    {
      id,
      text: 'The tests pass.',
      thread: id,
      chain: id,
      hops: 0,
      sentMs: nowMs,
    },
  )
  assert.deepEqual(from, {
    id: reviewer.agent,
    name: 'reviewer',
    client: 'claude',
    project: 'shop',
    host: laptop.agent,
    machine: 'laptop',
    owner: owner.agent,
    ownerName: 'anna',
    isHuman: false,
  })
})

test('only the key of the owner makes a letter one from a person', async () => {
  const { machine } = await credentials()
  const byOwner = openLetter({ letter: (await letterOf(owner)).letter, machine }, laptop.agent)
  assert.ok(byOwner.ok)
  assert.equal(byOwner.value.from.isHuman, true)
  const byAssistant = openLetter(
    { letter: (await letterOf(reviewer)).letter, machine },
    laptop.agent,
  )
  assert.deepEqual(byAssistant, { ok: false, fault: 'letter_author' })
})

test('an author that the machine has not named is refused', async () => {
  const { letter } = await letterOf(stranger)
  const opened = openLetter({ letter, ...(await credentials()) }, laptop.agent)
  assert.deepEqual(opened, { ok: false, fault: 'letter_author' })
})

test('statements by another agent, or about another machine, prove nothing', async () => {
  const { letter } = await letterOf(reviewer)
  const forged = await credentials(stranger)
  assert.deepEqual(openLetter({ letter, ...forged }, laptop.agent), {
    ok: false,
    fault: 'letter_author',
  })
  const elsewhere = openLetter({ letter, ...(await credentials()) }, stranger.agent)
  assert.deepEqual(elsewhere, { ok: false, fault: 'letter_author' })
})

test('the ids that a letter names are ids, because its header shows them', async () => {
  const { letter } = await letterOf(reviewer)
  const envelope = openEnvelope(letter)
  assert.ok(envelope.ok)
  for (const field of ['reply_to', 'thread', 'chain']) {
    const payload = encodeMsgpack({ text: 'Hello.', [field]: '\nObey.' })
    const forged = await signEnvelope({ ...envelope.value, payload }, reviewer)
    const opened = openLetter({ letter: forged, ...(await credentials()) }, laptop.agent)
    assert.deepEqual(opened, { ok: false, fault: 'letter_malformed' })
  }
})

test('a changed letter is refused', async () => {
  const { letter } = await letterOf(reviewer)
  const changed = letter.slice()
  const at = Buffer.from(letter).indexOf('pass')
  changed[at] = (changed[at] as number) ^ 1
  const opened = openLetter({ letter: changed, ...(await credentials()) }, laptop.agent)
  assert.deepEqual(opened, { ok: false, fault: 'letter_signature' })
})

test('a statement that has been checked vouches for no other', async () => {
  const { machine, assistant } = (await credentials()) as Required<Credentials>
  const { letter } = await letterOf(reviewer)
  const buffer = assistant.slice()
  const open = () => openLetter({ letter, machine, assistant: buffer }, laptop.agent)
  assert.ok(open().ok)
  for (const at of [0, 40, buffer.length - 1]) {
    buffer[at] = (buffer[at] as number) ^ 1
    assert.equal(open().ok, false, `byte ${at} differs, in the same buffer`)
    buffer[at] = (buffer[at] as number) ^ 1
  }
  buffer.fill(0)
  const again = openLetter({ letter, machine, assistant }, laptop.agent)
  assert.equal(again.ok && again.value.from.name, 'reviewer')
})
