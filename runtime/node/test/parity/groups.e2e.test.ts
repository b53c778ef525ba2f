import { GroupError } from '@myelin/groups'
import { eventually } from '@myelin/testkit'
import { bothWays, codeOf, type Scene } from './both-ways.ts'

const bytes = (...values: number[]) => Uint8Array.from(values)

async function team({ agent, peer }: Scene) {
  const group = await agent.groups.create('team', { suite: 1 })
  await group.invite(peer.id, { text: 'welcome', lifetimeMs: 60_000 })
  await eventually(async () => (await peer.groups.invitations()).length > 0)
  const theirs = await peer.groups.join('team')
  await eventually(() => group.members.length === 2)
  return { group, theirs }
}

bothWays(
  'the properties of a group are up to date after each change, and in its listeners',
  async (scene) => {
    const { agent, peer } = scene
    const { group, theirs } = await team(scene)
    const events: unknown[] = []
    group.watch((event) => {
      if (event.kind === 'epoch' && event.removed.length > 0)
        events.push([event.epoch, group.epoch, group.members.length])
    })
    const agreed = [group.authenticator === theirs.authenticator, group.epoch]
    await group.amend({ name: 'crew', invites: 'admins' })
    const amended = [group.name, group.charter.invites, group.epoch]
    await group.update()
    await group.remove(peer.id)
    const removed = [group.members.length, group.charter.removed[0] === peer.id]
    await eventually(() => events.length > 0)
    const next = await agent.groups.renew('crew', { suite: 3 })
    await agent.groups.forget(group.id)
    return {
      agreed,
      amended,
      removed,
      events,
      next: [next.suite, next.isMember, next.isAdmin, next.gaps, await next.status()],
      listed: (await agent.groups.list()).map((one) => one === next),
    }
  },
  {
    agreed: [true, 1n],
    amended: ['crew', 'admins', 2n],
    removed: [1, true],
    events: [[5n, 5n, 1]],
    next: [3, true, true, [], { unread: 0, unconfirmed: 0, outOfStep: [], rivals: [] }],
    listed: [true],
  },
)

bothWays(
  'messages of a group are sent in order, and each is read once',
  async (scene) => {
    const { group, theirs } = await team(scene)
    await Promise.all([
      group.send('a', bytes(1)),
      group.alert('info', 'hi'),
      group.send('b', bytes()),
    ])
    const sent = []
    for await (const { type } of theirs.messages()) if (sent.push(type) === 3) break
    for (const n of [1, 2, 3]) await theirs.send('n', bytes(n))
    const read: unknown[] = []
    for await (const message of group.messages()) {
      read.push(Object.keys(message).sort(), await codeOf(() => group.messages().next()))
      await message.ack()
      break
    }
    const stop = new AbortController()
    for await (const { payload } of group.messages({ signal: stop.signal })) {
      read.push(payload)
      stop.abort()
    }
    const last = group.messages()
    read.push((await last.next()).value?.payload)
    const waiting = last.next()
    await eventually(async () => (await group.status()).unread === 0)
    await group[Symbol.asyncDispose]()
    return { sent, read, isEnded: (await waiting).done }
  },
  {
    sent: ['a', 'group-alert', 'b'],
    read: [
      'ack attempts cursor from id payload refuse release sentMs type'.split(' '),
      'GROUP_STATE',
      bytes(2),
      bytes(3),
    ],
    isEnded: true,
  },
)

bothWays(
  'invitations are watched, declined and accepted, and an open group is entered and left',
  async ({ agent: { groups }, owner, peer }) => {
    const events: string[] = []
    using _ = await groups.watch((event) =>
      events.push(event.kind === 'joined' ? `joined ${event.group.name}` : event.kind),
    )
    for (const name of ['spam', 'team'])
      await (await peer.groups.create(name, { suite: 1 })).invite(owner.id)
    await eventually(() => events.length === 2)
    const invitations = (await groups.invitations()).map(({ name, suite }) => [name, suite])
    await groups.decline('spam')
    await groups.join('team', { from: peer.id })
    const open = await peer.groups.create('open', { suite: 1, isOpen: true })
    const entered = await groups.enter(open.id, peer.id)
    await eventually(() => open.members.length === 2)
    await entered.leave()
    await eventually(() => !entered.isMember && events.length === 4)
    return { events, invitations, kept: (await groups.open('open')) === entered }
  },
  {
    events: ['invited', 'invited', 'joined team', 'joined open'],
    invitations: [
      ['spam', 1],
      ['team', 1],
    ],
    kept: true,
  },
)

bothWays(
  'the members of a group vote',
  async (scene) => {
    const { group, theirs } = await team(scene)
    const { ballots } = group
    const winners: unknown[] = []
    ballots.watch(({ kind, ballot }) => kind === 'decided' && winners.push(ballot.outcome.winner))
    const { proposal, outcome } = await ballots.propose('Lunch?', { choices: ['soup', 'salad'] })
    await ballots.vote(proposal.id, 'salad')
    await eventually(() => theirs.ballots.get(proposal.id) !== undefined)
    await theirs.ballots.vote(proposal.id, 'salad')
    await eventually(() => winners.length > 0)
    const found = [(await ballots.get(proposal.id))?.votes.length, await ballots.get('none')]
    return { outcome, winners, found, listed: (await ballots.list()).length }
  },
  {
    outcome: { counts: [0, 0], winner: undefined, abstained: 2 },
    winners: ['salad'],
    found: [2, undefined],
    listed: 1,
  },
)

bothWays(
  'wrong arguments of a group are refused',
  async ({ agent: { groups }, peer }) => {
    const group = await groups.create('team', { suite: 1 })
    return [
      await groups.open('none').catch((error) => error instanceof GroupError && error.code),
      await codeOf(() => groups.open('')),
      await codeOf(() => group.remove(peer.id)),
      await codeOf(() => group.withdraw(peer.id)),
      await codeOf(() => group.ballots.vote('none', 'yes')),
      await codeOf(() => groups.create('')),
      await codeOf(() => groups.create('other', { admin: [peer.id] } as never)),
      await codeOf(() => group.send('', bytes())),
      await codeOf(() => group.send('text', 'hello' as never)),
      await codeOf(() => group.ballots.propose('Lunch?', { choices: ['soup'] })),
    ]
  },
  [...Array(5).fill('GROUP_UNKNOWN'), ...Array(5).fill('GROUP_INPUT')],
)

bothWays(
  'a reader and the name go on after a renewal, and after the election of a new admin',
  async ({ agent, peer }) => {
    const theirs = await peer.groups.create('team', { suite: 1 })
    await theirs.invite(agent.id)
    await eventually(async () => (await agent.groups.invitations()).length > 0)
    const group = await agent.groups.join('team')
    const types: string[] = []
    const reading = (async () => {
      for await (const { type } of group.messages()) if (types.push(type) === 2) break
    })()
    const next = await peer.groups.renew('team', { suite: 3 })
    await next.send('early', bytes(1))
    await eventually(() => group.successor === next.id)
    await next.send('late', bytes(2))
    await reading
    const isNamed = (await agent.groups.open('team')).id === next.id
    await peer.close()
    const { hasQuorum, voters } = await group.elect(agent.id)
    const last = await agent.groups.open('team')
    const elected = [
      hasQuorum,
      voters.length,
      last.isAdmin,
      last.suite,
      last.id === group.successor,
    ]
    await agent.groups.forget('team')
    return { types, isNamed, elected, left: (await agent.groups.list()).length }
  },
  { types: ['early', 'late'], isNamed: true, elected: [true, 1, true, 3, true], left: 0 },
)

bothWays(
  'a message comes again when its reader fails, and then is a dead letter',
  async (scene) => {
    const { group, theirs } = await team(scene)
    for (const value of [1, 2]) await theirs.send('note', bytes(value))
    const seen: unknown[] = []
    for (let isDone = false; !isDone; )
      await codeOf(async () => {
        for await (const { payload, cursor, attempts, ack } of group.inbox({ attemptsMax: 2 })) {
          seen.push([...payload, cursor, attempts])
          if (payload[0] === 1) throw new Error('no')
          isDone = true
          return await ack()
        }
      })
    {
      using refusing = group.inbox({ deadLetters: true })
      await (await refusing.next())?.refuse()
      seen.push(await refusing.next({ timeoutMs: 0 }))
    }
    const { lines } = await scene.agent.health()
    using dead = group.inbox({ deadLetters: true })
    return [
      ...seen,
      (await dead.next())?.payload,
      lines.some(({ check }) => check === 'dead-letters'),
    ]
  },
  [[1, 1, 0], [1, 1, 1], [2, 2, 0], undefined, bytes(1), true],
)

bothWays(
  'the message at which a loop of messages throws comes again',
  async (scene) => {
    const { group, theirs } = await team(scene)
    for (const n of [1, 2]) await theirs.send('note', bytes(n))
    await codeOf(async () => {
      for await (const _ of group.messages()) throw new Error('no')
    })
    const { value } = await group.messages().next()
    return [value?.payload, value?.attempts]
  },
  [bytes(1), 1],
)
