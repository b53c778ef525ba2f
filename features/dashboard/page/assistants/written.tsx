// A text of an assistant or person, with its code shown as code. Nothing else of Markdown is read, and
// only fences and backticks are left out, so a person who approves a letter sees all that it says.

import type { VNode } from 'preact'

interface Block {
  readonly lines: string[]
  readonly fence?: string
  readonly info?: string
}

const opening = /^\s*(`{3,}(?=[^`]*$)|~{3,})(.*)$/
const inlineCode = /(?<!`)(`{1,2})(?!`)(.{1,500}?)(?<!`)\1(?!`)/g
/** Indented, part of a patch, or ending as statements and blocks do. */
const codeLine = /^(?:\t| {4}|@@ |diff --git )|[{};]\r?$/

/** A long text scrolls, so the keyboard has to reach it. */
export function Written({
  text,
  changes,
}: {
  readonly text: string
  readonly changes?: string | undefined
}): VNode {
  const isLong = text.length > 1200 || text.split('\n').length > 15
  const scrolling = isLong ? ({ tabIndex: 0, role: 'group', 'aria-label': 'Text' } as const) : {}
  return (
    <>
      <div class={isLong ? 'text long' : 'text'} {...scrolling}>
        {blocksOf(text).map(show)}
      </div>
      {changes && <p class="quiet">{changes}</p>}
    </>
  )
}

/** A fence that is not closed runs to the end, as in CommonMark. */
function blocksOf(text: string): Block[] {
  let block: Block = { lines: [] }
  const blocks = [block]
  for (const line of text.split(/\r?\n/)) {
    const [, fence, info = ''] = opening.exec(line) ?? []
    const opens = fence !== undefined && block.fence === undefined
    const closes = block.fence !== undefined && fence?.startsWith(block.fence) && info.trim() === ''
    if (opens || closes) {
      block = opens ? { lines: [], fence, info: info.trim() } : { lines: [] }
      blocks.push(block)
    } else block.lines.push(line)
  }
  return blocks.filter(({ lines, fence }) => fence !== undefined || lines.join('').trim() !== '')
}

function show({ lines, fence, info }: Block): VNode {
  const isFilled = (line: string): boolean => fence !== undefined || line !== ''
  const text = lines.slice(lines.findIndex(isFilled), lines.findLastIndex(isFilled) + 1).join('\n')
  const isBareCode = lines.filter((line) => codeLine.test(line)).length > lines.length / 3
  if (fence === undefined && !isBareCode) return <p dir="auto">{withInlineCode(text)}</p>
  return (
    <pre dir="ltr">
      {info && <span class="quiet">{info}</span>}
      <code>{text}</code>
    </pre>
  )
}

function withInlineCode(text: string): (string | VNode | null)[] {
  // Each match yields its backticks and its code.
  return text.split(inlineCode).map((piece, index) => {
    if (index % 3 === 0) return piece
    return index % 3 === 2 ? (
      <code key={index} dir="ltr">
        {piece}
      </code>
    ) : null
  })
}
