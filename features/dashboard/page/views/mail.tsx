// Mail that has not arrived: what waits in the outbox, and dead letters.

import type { NamedParts } from '@myelin/dashboard'
import type { ViewFact } from '@myelin/feature'
import type { VNode } from 'preact'
import { Panel } from '../blocks/block.tsx'
import { Card } from '../blocks/card.tsx'
import { Cards, useCardSlots } from '../blocks/cards.tsx'
import { Button, Fault } from '../blocks/controls.tsx'
import { Listing } from '../blocks/listing.tsx'
import { Facts } from '../blocks/phrase.tsx'
import { type Deed, state } from '../store.ts'
import { counted, nameOf } from '../words.ts'

type Letter = NamedParts['undelivered']['deadLetters'][number]

export function Outbox(): VNode | null {
  const { outbox = [] } = state.news.undelivered ?? {}
  if (outbox.length === 0) return null
  return (
    <Panel title="Outbox">
      <ul class="rows">
        {outbox.map((waiting) => {
          const [about, name] = [`outbox ${waiting.agent}`, nameOf(waiting)]
          const notice = `The mail for ${name} is tried again. It stays listed until it arrives.`
          const deed = { about, call: 'retryOutbox', given: { to: waiting.agent }, notice }
          return (
            <li key={about} class="item">
              <div>
                <span class="name">
                  {counted(waiting.messages, 'mail waits', 'mails wait')} for <bdi>{name}</bdi>
                </span>
                <p class="quiet">
                  <bdi>{waiting.reason}</bdi>
                </p>
                <Fault about={about} />
              </div>
              <Button deed={deed} label="Try now" about={name} />
            </li>
          )
        })}
      </ul>
    </Panel>
  )
}

export function DeadLetters(): VNode | null {
  const { deadLetters = [], deadLetterCount = 0 } = state.news.undelivered ?? {}
  const slots = useCardSlots(deadLetters, ({ number }) => number)
  if (slots.length === 0) return null
  const hidden = deadLetterCount - deadLetters.length
  return (
    <Panel title="Undelivered mail" isBare>
      <Cards of={slots}>{(letter) => <DeadLetter letter={letter} />}</Cards>
      {hidden > 0 && (
        <p class="quiet below">
          {hidden} more follow when these are retried or deleted. <code>myelin dead-letters</code>{' '}
          lists all.
        </p>
      )}
    </Panel>
  )
}

function DeadLetter({ letter }: { readonly letter: Letter }): VNode {
  const { number, side, type, bytes, reason, content, isCancelled, atMs } = letter
  const about = `dead letter ${number}`
  const deed = (call: string, done: string): Deed<null> => ({
    about,
    call,
    given: { number },
    notice: `Dead letter ${number} ${done}.`,
  })
  const title = (
    <>
      {number} {side === 'in' ? 'from' : 'to'} <bdi>{nameOf(letter)}</bdi>
    </>
  )
  const facts: ViewFact[] = [
    ['Reason', reason],
    ['Type', { text: type, isCode: true }],
    ['Size', [{ bytes }, content?.isWhole === false ? ', of which the beginning is shown' : '']],
  ]
  return (
    <Card
      kind={isCancelled ? 'Cancelled mail' : 'Dead letter'}
      tone={isCancelled ? 'quiet' : 'bad'}
      title={title}
      atMs={atMs}
    >
      <Facts facts={facts} />
      {content === undefined ? (
        <p class="quiet">It belongs to a feature of the agent, so its content is not shown.</p>
      ) : (
        <Listing of={{ kind: 'code', text: content.text }} label={`Content of ${about}`} />
      )}
      <div class="actions">
        {!isCancelled && (
          <Button
            deed={deed('retryDeadLetter', `is back in the ${side === 'in' ? 'inbox' : 'outbox'}`)}
            label="Retry"
            kind="primary"
            about={about}
          />
        )}
        <Button
          deed={deed('deleteDeadLetter', 'is deleted')}
          label="Delete"
          kind="destructive"
          confirm="Delete for good"
          about={about}
        />
        <Fault about={about} />
      </div>
    </Card>
  )
}
