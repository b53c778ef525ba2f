// The assistants of all machines, by what they do at the moment.

import type { Colleague, Presence, SentLetter } from '@myelin/assistants'
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { Panel } from '../blocks/block.tsx'
import { Button, Fault, Field } from '../blocks/controls.tsx'
import { Moment } from '../blocks/phrase.tsx'
import { state } from '../store.ts'
import { counted } from '../words.ts'
import { deliveryText } from './delivery.ts'

const groups: readonly (readonly [Presence, string])[] = [
  ['working', 'Working'],
  ['idle', 'Idle'],
  ['away', 'Away'],
]

/** `agent-2` stands before `agent-10`. */
const byName = new Intl.Collator(undefined, { numeric: true })

export function Colleagues(): VNode {
  const { assistants = [], threads = [], hasAssistants } = state.news
  if (!hasAssistants)
    return (
      <Panel title="Assistants">
        <p>None uses this agent, and those of other machines cannot write to you here.</p>
        <div class="actions">
          <Button
            deed={{ about: 'assistants', call: 'overview', given: {} }}
            label="Receive their letters"
          />
          <Fault about="assistants" />
        </div>
      </Panel>
    )
  if (assistants.length === 0)
    return (
      <Panel title="Assistants">
        <p>
          None has joined yet. Run <code>myelin connect</code> to let your coding agent take part.
        </p>
      </Panel>
    )
  const subjects = new Map(
    threads
      .toReversed()
      .flatMap(({ between, subject }) => between.map((address) => [address, subject] as const)),
  )
  const sorted = assistants.toSorted((a, b) => byName.compare(a.address, b.address))
  return (
    <Panel title={counted(assistants.length, 'assistant')}>
      {groups.map(([presence, title]) => {
        const members = sorted.filter((one) => one.presence === presence)
        if (members.length === 0) return null
        return (
          <details key={presence} open={presence !== 'away'}>
            <summary class="group">
              <h3>
                {title} ({members.length})
              </h3>
            </summary>
            <ul class="rows">
              {members.map((one) => (
                <Assistant key={one.id} assistant={one} last={subjects.get(one.address)} />
              ))}
            </ul>
          </details>
        )
      })}
    </Panel>
  )
}

function Assistant({
  assistant,
  last,
}: {
  readonly assistant: Colleague
  readonly last: string | undefined
}): VNode {
  const { address, client, project, task, seenMs, unread, presence } = assistant
  const [name, machine] = address.split('@')
  const [hadDraft] = useState(state.drafts.has(address))
  return (
    <li class={presence}>
      <details open={hadDraft}>
        <summary>
          <span class="name">
            <bdi>{name}</bdi>
            <span class="quiet">
              @<bdi>{machine}</bdi>
            </span>
          </span>
          <span class="quiet">{[client, project].filter(Boolean).join(' in ')}</span>
          <span class="task" dir="auto">
            {task}
          </span>
          {unread > 0 && <span class="small">{unread} unread</span>}
          {presence === 'working' ? <span class="small">active</span> : <Moment atMs={seenMs} />}
        </summary>
        {last && (
          <p>
            Last letter: <span dir="auto">{last}</span>
          </p>
        )}
        <Field
          about={address}
          label={`Letter to ${address}`}
          placeholder="Write a letter"
          button="Send"
          deedFor={(text) => ({
            about: address,
            call: 'write',
            given: { to: address, text },
            notice: (sent: SentLetter) => deliveryText('letter', sent),
          })}
        />
        <Fault about={address} />
      </details>
    </li>
  )
}
