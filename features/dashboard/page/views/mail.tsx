// Mail that has not arrived: what waits in the outbox, and dead letters.

import type { VNode } from 'preact'
import { Panel } from '../blocks/block.tsx'
import { Card } from '../blocks/card.tsx'
import { Button, Fault } from '../blocks/controls.tsx'
import { type Deed, state } from '../store.ts'
import { counted, nameOf } from '../words.ts'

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
  if (deadLetters.length === 0) return null
  const hidden = deadLetterCount - deadLetters.length
  return (
    <Panel title="Undelivered mail" isBare>
      {deadLetters.map((letter) => {
        const { number, side, type, reason, atMs } = letter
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
        return (
          <Card key={number} kind="Dead letter" tone="bad" title={title} atMs={atMs}>
            <p>
              <code>{type}</code>: <bdi>{reason}</bdi>
            </p>
            <div class="actions">
              <Button
                deed={deed(
                  'retryDeadLetter',
                  `is back in the ${side === 'in' ? 'inbox' : 'outbox'}`,
                )}
                label="Retry"
                about={about}
              />
              <Button
                deed={deed('deleteDeadLetter', 'is deleted')}
                label="Delete"
                confirm="Delete for good"
                about={about}
              />
              <Fault about={about} />
            </div>
          </Card>
        )
      })}
      {hidden > 0 && (
        <p class="quiet below">
          {hidden} more: <code>myelin dead-letters</code>
        </p>
      )}
    </Panel>
  )
}
