// What assistants wait for: their questions, and letters that may not go on by themselves.

import type { Need, SentLetter } from '@myelin/assistants'
import type { VNode } from 'preact'
import { Panel } from '../blocks/block.tsx'
import { Card } from '../blocks/card.tsx'
import { Cards, useCardSlots } from '../blocks/cards.tsx'
import { Button, Fault, Field } from '../blocks/controls.tsx'
import { type Deed, state } from '../store.ts'
import { deliveryText } from './delivery.ts'
import { Written } from './written.tsx'

const kinds: Record<Need['kind'], { title: string; allow: string; refuse: string }> = {
  question: { title: 'Question', allow: '', refuse: '' },
  stranger: { title: 'New contact', allow: 'Accept', refuse: 'Refuse' },
  pause: { title: 'Paused', allow: 'Let them go on', refuse: 'Stop here' },
  approval: { title: 'Leaves this machine', allow: 'Send', refuse: 'Do not send' },
}

export function Questions({ title }: { readonly title: string }): VNode | null {
  const needs = (state.news.needs ?? []).filter(({ id }) => !state.settled.has(id))
  const slots = useCardSlots(needs, ({ id }) => id)
  if (slots.length === 0) return null
  return (
    <Panel title={title} isBare>
      <Cards of={slots}>{(need) => <NeedCard need={need} />}</Cards>
    </Panel>
  )
}

function NeedCard({ need }: { readonly need: Need }): VNode {
  const { id, kind, from, text, changes, isNote, reason, sinceMs, fingerprint } = need
  const { title, allow, refuse } = kinds[kind]
  const tone = kind === 'question' ? 'active' : 'warning'
  return (
    <Card kind={isNote ? 'Letter' : title} tone={tone} title={<bdi>{from}</bdi>} atMs={sinceMs}>
      <Written text={text} changes={changes} />
      {reason && <p class="quiet">{reason}</p>}
      {fingerprint && (
        <p class="quiet">
          Fingerprint <code>{fingerprint}</code>. Ask that person to compare it with{' '}
          <code>myelin team list</code>.
        </p>
      )}
      {kind === 'question' ? (
        <Answers need={need} />
      ) : (
        <div class="actions">
          <Button deed={decision(need, true, allow)} label={allow} kind="primary" />
          <Button deed={decision(need, false, refuse)} label={refuse} kind="destructive" />
        </div>
      )}
      <Fault about={id} />
    </Card>
  )
}

function Answers({ need }: { readonly need: Need }): VNode {
  const { id, from, choices } = need
  const answer = (text: string): Deed<SentLetter> => ({
    about: id,
    call: 'answer',
    given: { id, text },
    notice: (sent) => deliveryText('answer', sent),
    settles: true,
  })
  return (
    <div class="actions">
      {choices.map((choice) => (
        <Button key={choice} deed={answer(choice)} label={choice} kind="primary" />
      ))}
      <Field
        about={id}
        label={`Answer to ${from}`}
        placeholder={choices.length > 0 ? 'Or write an answer' : 'Write an answer'}
        button="Answer"
        deedFor={answer}
      >
        <Button deed={decision(need, true, 'Dismissed')} label="Dismiss" about={from} />
      </Field>
    </div>
  )
}

function decision({ id, from }: Need, isAllowed: boolean, verb: string): Deed<null> {
  return {
    about: id,
    call: 'decide',
    given: { id, isAllowed },
    notice: `${verb}: ${from}`,
    settles: true,
  }
}
