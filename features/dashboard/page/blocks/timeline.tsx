// Spans of time, each as a bar on one scale.

import type { ViewSpan } from '@myelin/feature'
import type { VNode } from 'preact'
import { nowMs } from '../store.ts'
import { durationText, elapsedText } from '../words.ts'
import { Actions } from './controls.tsx'
import { Words } from './phrase.tsx'

export function Timeline({ spans }: { readonly spans: readonly ViewSpan[] }): VNode {
  const now = nowMs()
  const fromMs = Math.min(...spans.map(({ startMs }) => startMs))
  const toMs = Math.max(fromMs + 1, ...spans.map(({ endMs = now }) => endMs))
  const percent = (ms: number): string => `${(100 * Math.max(0, ms)) / (toMs - fromMs)}%`
  return (
    <div class="timeline">
      <p class="scale quiet">
        <span>{new Date(fromMs).toLocaleString()}</span>
        <span>+ {durationText(toMs - fromMs)}</span>
      </p>
      <ol>
        {spans.map(({ key, name, state, tone, startMs, endMs, note, actions }) => (
          <li key={key}>
            <span class="name">
              <Words of={name} />
            </span>
            <span class={`badge tone-${tone}`}>{state}</span>
            <span class="track" title={`Began at ${new Date(startMs).toLocaleString()}`}>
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
          </li>
        ))}
      </ol>
    </div>
  )
}
