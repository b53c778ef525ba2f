// Spans of time, each as a bar on one scale.

import type { ViewSpan } from '@myelin/feature'
import { ChevronDown, ChevronRight } from 'lucide-preact'
import type { VNode } from 'preact'
import { hrefOf } from '../address.ts'
import { nowMs, state } from '../store.ts'
import { dateText, durationText, elapsedText } from '../words.ts'
import { Actions } from './controls.tsx'
import { Listings } from './listing.tsx'
import { Badge, Words } from './phrase.tsx'

export function Timeline({ spans }: { readonly spans: readonly ViewSpan[] }): VNode {
  const now = nowMs()
  const fromMs = Math.min(...spans.map(({ startMs }) => startMs))
  const toMs = Math.max(fromMs + 1, ...spans.map(({ endMs = now }) => endMs))
  const percent = (ms: number): string => `${(100 * Math.max(0, ms)) / (toMs - fromMs)}%`
  return (
    <div class="timeline">
      <p class="scale quiet">
        <span>{dateText(fromMs)}</span>
        <span>+ {durationText(toMs - fromMs)}</span>
      </p>
      <ol>
        {spans.map(({ key, name, tone, startMs, endMs, note, actions, fold, ...span }) => (
          <li key={key} style={{ '--depth': span.depth ?? 0 }}>
            <span class="name">
              {fold === undefined ? <Words of={name} /> : <Fold name={name} fold={fold} />}
            </span>
            <Badge text={span.state} tone={tone} />
            <span class="track" title={`Began at ${dateText(startMs)}`}>
              <span
                class={`bar tone-${tone}${endMs === undefined ? ' is-open' : ''}`}
                style={{
                  left: percent(startMs - fromMs),
                  width: percent((endMs ?? now) - startMs),
                }}
              />
            </span>
            <span class="amount quiet">
              {endMs === undefined ? elapsedText(now - startMs) : durationText(endMs - startMs)}
            </span>
            <Actions of={actions} />
            {note !== undefined && (
              <p class="note">
                <Words of={note} />
              </p>
            )}
            <Listings of={span.listings} />
          </li>
        ))}
      </ol>
    </div>
  )
}

/** The address says what is open, so the agent sends only that, and a link shows the same. */
function Fold({ name, fold }: Pick<ViewSpan, 'name'> & { readonly fold: string }): VNode {
  const { view, path, query } = state.address
  const folds = query.open?.split('\n') ?? []
  const isOpen = folds.includes(fold)
  const open = (isOpen ? folds.filter((one) => one !== fold) : [...folds, fold]).join('\n')
  return (
    <a class="fold" href={hrefOf(view, { path, query: { ...query, open } })} aria-expanded={isOpen}>
      {isOpen ? <ChevronDown /> : <ChevronRight />}
      <Words of={name} />
    </a>
  )
}
