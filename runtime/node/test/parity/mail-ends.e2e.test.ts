import { eventually } from '@myelin/testkit'
import { bothWays, codeOf } from './both-ways.ts'

const calls = ['ack', 'refuse', 'release'] as const

bothWays(
  'a second end of a mail has its effect or fails',
  async ({ agent, owner, peer }) => {
    const effects: string[] = []
    using inbox = agent.mail.inbox()
    for (const first of calls)
      for (const second of calls) {
        await peer.mail.send(owner.id, 'json', 'pay')
        const mail = await inbox.next()
        const deadBefore = owner.mail.box.stats.deadLetters
        const results = []
        for (const call of [first, second])
          results.push(call === 'release' ? mail?.release() : await codeOf(() => mail?.[call]()))
        const again = await inbox.next({ timeoutMs: first === 'release' ? 20_000 : 0 })
        await again?.ack()
        const isDead = owner.mail.box.stats.deadLetters > deadBefore
        effects.push(`${first} ${second}: ${results} ${again ? 'again' : isDead ? 'dead' : 'read'}`)
      }
    return effects
  },
  [
    'ack ack: ok,ok read',
    'ack refuse: ok,FABRIC_MAIL_ENDED read',
    'ack release: ok,false read',
    'refuse ack: ok,FABRIC_MAIL_ENDED dead',
    'refuse refuse: ok,ok dead',
    'refuse release: ok,false dead',
    'release ack: true,FABRIC_MAIL_ENDED again',
    'release refuse: true,FABRIC_MAIL_ENDED again',
    'release release: true,false again',
  ],
)

bothWays(
  'the delay of a released mail outlasts its reader',
  async ({ agent, owner, peer }) => {
    await peer.mail.send(owner.id, 'json', 'later')
    {
      using first = agent.mail.inbox()
      ;(await first.next())?.release(600_000)
    }
    using second = agent.mail.inbox()
    return (await second.next({ timeoutMs: 200 }))?.payload
  },
  undefined,
)

bothWays(
  'a mail that has become a dead letter meanwhile cannot be acknowledged',
  async ({ agent, owner, peer }) => {
    await peer.mail.send(owner.id, 'json', 'slow')
    using inbox = agent.mail.inbox()
    const mail = await inbox.next()
    await eventually(() => owner.mail.box.stats.deadLetters === 1)
    return await codeOf(() => mail?.ack())
  },
  'FABRIC_MAIL_ENDED',
  { mailbox: { handlerMs: 1000, attemptsMax: 1 } },
)

bothWays(
  'other content under a used key fails if the caller asks for that',
  async ({ agent, peer }) => {
    const options = { idempotencyKey: 'order' } as const
    const codes: string[] = []
    for (const text of ['tea', 'tea', 'ale'])
      codes.push(await codeOf(() => agent.mail.send(peer.id, 'json', text, options)))
    return codes
  },
  ['ok', 'ok', 'FABRIC_KEY_REUSED'],
)

bothWays(
  'with attemptsMax, a mail whose readers fail becomes a dead letter, and a release does not count',
  async ({ agent, owner, peer }) => {
    for (const text of ['bad', 'good']) await peer.mail.send(owner.id, 'json', text)
    const seen: string[] = []
    while (seen.at(-1) !== 'good 0')
      await codeOf(async () => {
        for await (const mail of agent.mail.inbox({ attemptsMax: 2 })) {
          if (seen.push(`${mail.payload} ${mail.attempts}`) === 1) mail.release()
          else throw new Error('no')
        }
      })
    return [...seen, owner.mail.box.deadLetters().map(({ reason }) => reason)]
  },
  ['bad 0', 'bad 0', 'bad 1', 'good 0', ['handler-failed']],
)
