// Text in a fixed-width font: code or data that folds, and the difference between two texts.

import type { ViewCard, ViewListing } from '@myelin/feature'
import { structuredPatch } from 'diff'
import { ChevronDown, ChevronUp } from 'lucide-preact'
import type { VNode } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { counted } from '../words.ts'
import { CopyButton } from './copy-button.tsx'

interface Props<Kind extends ViewListing['kind']> {
  readonly of: Extract<ViewListing, { kind: Kind }>
  readonly label: string
}

const foldedLines = 8
const foldedLength = 600
/** Comparing takes quadratic time in the number of changed lines. */
const changedLinesMax = 2000

export function Listing({ of, label }: Props<ViewListing['kind']>): VNode {
  return of.kind === 'code' ? <Code of={of} label={label} /> : <Diff of={of} label={label} />
}

export function Listings({ of = [] }: { readonly of: ViewCard['listings'] }): VNode {
  return (
    <>
      {of.map((listing) => (
        <div key={listing.title} class="titled">
          <h4>{listing.title}</h4>
          <Listing of={listing} label={listing.title} />
        </div>
      ))}
    </>
  )
}

function Code({ of: { text, isUnfolded = false }, label }: Props<'code'>): VNode {
  const [isOpen, setOpen] = useState(isUnfolded)
  const lines = text.trimEnd().split('\n')
  const start = lines.slice(0, foldedLines).join('\n').slice(0, foldedLength)
  const isLong = start.length < text.trimEnd().length
  const more = lines.length > foldedLines ? `Show all ${counted(lines.length, 'line')}` : 'Show all'
  return (
    <figure class="listing" aria-label={label}>
      <CopyButton text={text} about={label} />
      <pre dir="ltr">{isLong && !isOpen ? `${start}…` : text}</pre>
      {isLong && (
        <button type="button" class="fold" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {isOpen ? <ChevronUp /> : <ChevronDown />}
          {isOpen ? 'Show less' : more}
        </button>
      )}
    </figure>
  )
}

function Diff({ of: { before, after }, label }: Props<'diff'>): VNode {
  const hunks = useMemo(
    () =>
      structuredPatch('', '', before, after, '', '', { context: 3, maxEditLength: changedLinesMax })
        ?.hunks,
    [before, after],
  )
  if (hunks === undefined)
    return <p class="quiet">More than {counted(changedLinesMax, 'line')} differ.</p>
  if (hunks.length === 0) return <p class="quiet">There is no difference.</p>
  return (
    <figure class="listing diff" aria-label={label}>
      {hunks.map(({ newStart, lines }) => (
        <pre key={newStart} dir="ltr">
          <span class="hunk">Line {newStart}</span>
          {lines.map((line, at) => {
            const Line = line.startsWith('+') ? 'ins' : line.startsWith('-') ? 'del' : 'span'
            return <Line key={at}>{line}</Line>
          })}
        </pre>
      ))}
    </figure>
  )
}
