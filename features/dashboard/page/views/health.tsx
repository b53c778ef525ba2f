// The agent's health report: its troubles with their advice, what each part says when it is well, and its activity.

import { isOnCard } from '@myelin/dashboard/page-parts'
import type { VNode } from 'preact'
import { hrefOf } from '../address.ts'
import type { News } from '../agent.ts'
import { Block, Panel } from '../blocks/block.tsx'
import { Card } from '../blocks/card.tsx'
import { state } from '../store.ts'
import { capitalized, counted, errorText } from '../words.ts'
import { DeadLetters, Outbox } from './mail.tsx'

const metrics = {
  myelin_peers: ['Sessions', 'open'],
  myelin_messages: ['Messages', 'messages a second'],
  myelin_wire_bytes: ['Traffic', 'bytes a second'],
  myelin_mails: ['Stored mail', 'messages'],
  myelin_security_events: ['Security events', 'events a second'],
} as const
const cardAdvice = 'use the buttons on their cards below'

export function Health(): VNode {
  const { checks = [], hasAssistants } = state.news
  const well = checks.filter((line) => line.state === 'ok')
  const facts = [...Map.groupBy(well, ({ about }) => about)].map(
    ([about, lines]) => [capitalized(about), lines.map(({ says }) => says).join('\n')] as const,
  )
  return (
    <>
      <header class="head">
        <h1 tabIndex={-1}>Health</h1>
        <p class="summary">
          {checks.length === 0
            ? 'Loading'
            : `${well.length} of ${counted(checks.length, 'check')} pass.`}
          {hasAssistants === false && (
            <>
              {' '}
              No <a href={hrefOf('assistants')}>coding agents</a> use this agent.
            </>
          )}
        </p>
      </header>
      <div class="blocks">
        <Troubles
          of={checks.map((line) => (isOnCard(line, []) ? { ...line, mend: cardAdvice } : line))}
        />
        <Outbox />
        <DeadLetters />
        {facts.length > 0 && (
          <Block block={{ kind: 'facts', id: 'checks', title: 'Checks that pass', facts }} />
        )}
        {Object.entries(metrics).map(([metric, [title, unit]]) => (
          <Activity key={metric} metric={metric} title={title} unit={unit} />
        ))}
      </div>
    </>
  )
}

/** The worst first. */
export function Troubles({ of: checks = [] }: { readonly of: News['checks'] }): VNode | null {
  const { views = [] } = state.news
  const troubles = ['fault', 'warning'].flatMap((worst) =>
    checks.filter((line) => line.state === worst),
  )
  if (troubles.length === 0) return null
  return (
    <Panel title={counted(troubles.length, 'failing check')} isBare>
      {troubles.map(({ about, check, state: level, says, mend }, at) => {
        const view = views.find(({ name }) => name === about)
        const [kind, tone] =
          level === 'fault' ? (['Fault', 'bad'] as const) : (['Warning', 'warning'] as const)
        return (
          <Card
            key={`${about} ${check} ${at}`}
            kind={kind}
            tone={tone}
            title={view ? <a href={hrefOf(about)}>{view.title}</a> : capitalized(about)}
          >
            <p>
              <bdi class="sentence">{errorText(says)}</bdi>
            </p>
            {mend && (
              <p class="advice">
                <span class="quiet">To fix it:</span> {withCommands(mend)}
              </p>
            )}
          </Card>
        )
      })}
    </Panel>
  )
}

/** Advice is a command, or a sentence that quotes commands or ends in one. */
function withCommands(advice: string): (string | VNode | undefined)[] {
  return advice
    .split(/"(myelin [^"]+)"|(?<=^|: )(myelin [^;]+)/)
    .map((text, at) => (at % 3 === 0 || text === undefined ? text : <code key={at}>{text}</code>))
}

function Activity({
  metric,
  title,
  unit,
}: Readonly<Record<'metric' | 'title' | 'unit', string>>): VNode | null {
  const { samples } = state
  const kind = samples.at(-1)?.metrics[metric]?.kind
  if (kind === undefined) return null
  const y = samples.map(({ atMs, metrics: now }, at) => {
    const [value, before] = [now[metric]?.value ?? 0, samples[at - 1]]
    if (kind !== 'counter') return value
    if (before === undefined || atMs <= before.atMs) return null
    return (1000 * Math.max(0, value - (before.metrics[metric]?.value ?? 0))) / (atMs - before.atMs)
  })
  const x = samples.length < 2 ? [] : samples.map(({ atMs }) => atMs)
  const empty = 'The line begins in a moment.'
  return (
    <Block
      block={{
        kind: 'chart',
        id: metric,
        title,
        axis: 'time',
        x,
        series: [{ name: unit, y }],
        empty,
        isHalf: true,
      }}
    />
  )
}
