// The conversations of assistants. Their letters are loaded when a thread is opened.

import type { LetterText, ThreadLine } from '@myelin/assistants'
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { Panel } from '../blocks/block.tsx'
import { Fault } from '../blocks/controls.tsx'
import { Moment, Words } from '../blocks/phrase.tsx'
import { act, state } from '../store.ts'
import { counted } from '../words.ts'
import { Written } from './written.tsx'

export function Threads(): VNode | null {
  const { threads = [] } = state.news
  if (threads.length === 0) return null
  return (
    <Panel title="Threads">
      <ul class="rows">
        {threads.map((thread) => (
          <Thread key={thread.id} thread={thread} />
        ))}
      </ul>
    </Panel>
  )
}

function Thread({ thread }: { readonly thread: ThreadLine }): VNode {
  const { id, subject, between, letters, lastMs, refused = 0 } = thread
  const [loaded, setLoaded] = useState<readonly LetterText[]>()
  const about = `thread ${id}`
  const load = async (): Promise<void> =>
    setLoaded(
      (await act<readonly LetterText[]>({ about, call: 'thread', given: { id } })) ?? loaded,
    )
  return (
    <li>
      <details onToggle={({ currentTarget }) => currentTarget.open && void load()}>
        <summary>
          <span class="task" dir="auto">
            {subject}
          </span>
          <span class="quiet">{between.join(', ')}</span>
          <span class="small">{counted(letters, 'letter')}</span>
          {refused > 0 && <Words of={{ badge: `${refused} not delivered`, tone: 'bad' }} />}
          <Moment atMs={lastMs} />
        </summary>
        {loaded === undefined && <p class="quiet">Loading</p>}
        <ol class="letters">
          {loaded?.map(({ id: key, from, isHuman, sentMs, framed, changes, refusal }) => (
            <li key={key} class={isHuman ? 'person' : undefined}>
              <p>
                <bdi>{from}</bdi> <Moment atMs={sentMs} />
              </p>
              <Written text={bodyOf(framed)} changes={changes} />
              {refusal && <p class="fault">Not delivered: {refusal}</p>}
            </li>
          ))}
        </ol>
        {loaded !== undefined && loaded.length < letters && (
          <button type="button" onClick={load}>
            Show new letters
          </button>
        )}
        <Fault about={about} />
      </details>
    </li>
  )
}

/** What the author wrote. In the frame for models, each line of it begins with a mark. */
function bodyOf(framed: string): string {
  const lines = framed.split('\n')
  // The subject of another owner has such a mark, too.
  const body = lines.slice(lines.findLastIndex((line) => !line.startsWith('| ')) + 1)
  return body.map((line) => line.slice(2)).join('\n')
}
