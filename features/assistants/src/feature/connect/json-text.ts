// Changes JSON with comments and trailing commas, at the positions that jsonc-parser reports. Its own
// `modify` formats the neighbours of a change, and takes the first of two equal names where clients
// take the last. What is added here can be removed again without a trace.

import { CliError } from '@myelin/command'
import { createScanner, getNodeValue, type Node, type ParseError, parseTree } from 'jsonc-parser'
import { lineEndOf, nested, type SettingPath, type Syntax, splice } from './settings-document.ts'

export const jsonSyntax: Syntax = {
  read: (text) => {
    const root = parse(text)
    return root === undefined ? {} : getNodeValue(root)
  },
  set: setJson,
  remove: removeJson,
}

/** Undefined for a text of only spaces and comments. */
function parse(text: string): Node | undefined {
  const errors: ParseError[] = []
  const root = parseTree(text, errors, { allowTrailingComma: true, allowEmptyContent: true })
  const [error] = errors
  if (error === undefined) return root
  const line = text.slice(0, error.offset).split(/\r\n|\n|\r/).length
  throw new CliError('CLI_INPUT', `line ${line} is not JSON`)
}

function setJson(text: string, path: SettingPath, value: unknown): string {
  const lineEnd = lineEndOf(text)
  let node = parse(text)
  if (node === undefined) {
    const gap = /(?:^|[\r\n])$/.test(text) ? '' : lineEnd
    return setJson(`${text}${gap}{}${lineEnd}`, path, value)
  }
  for (const [i, name] of path.entries()) {
    const inner = childOf(node, name)
    if (inner === undefined) return insert(text, node, [name, nested(path.slice(i + 1), value)])
    node = inner
  }
  const isOnLines = /[\r\n]/.test(text.slice(node.offset, endOf(node)))
  const shown = isOnLines ? format(value, text, indentAt(text, node.offset)) : JSON.stringify(value)
  return splice(text, [node.offset, endOf(node)], shown)
}

function removeJson(text: string, path: SettingPath): string {
  const node = path.reduce((above, name) => above && childOf(above, name), parse(text))
  if (node === undefined) return text
  if (node.parent?.type !== 'property') return cut(text, node)
  // An earlier member of the same name would count next.
  return removeJson(cut(text, node.parent), path)
}

function childOf({ type, children = [] }: Node, name: string | number): Node | undefined {
  if (typeof name === 'number') return type === 'array' ? children[name] : undefined
  if (type !== 'object') return undefined
  return children.findLast((member) => member.children?.[0]?.value === name)?.children?.[1]
}

function insert(text: string, parent: Node, [name, value]: [string | number, unknown]): string {
  const lineEnd = lineEndOf(text)
  const outer = indentAt(text, parent.offset)
  const indent = outer + unitOf(text)
  const label = typeof name === 'number' ? '' : `${JSON.stringify(name)}: `
  const last = parent.children?.at(-1)
  const close = endOf(parent) - 1
  // Spaces at the end of the last line stay on it.
  const contentEnd = text.slice(0, close).trimEnd().length
  const toLineEnd = text.slice(contentEnd, close).search(/[\r\n]/)
  const isOpen = toLineEnd >= 0
  const place = contentEnd + Math.max(toLineEnd, 0)
  const isInLine = last !== undefined && !isOpen
  const entry = isInLine
    ? ` ${label}${JSON.stringify(value)}`
    : `${lineEnd}${indent}${label}${format(value, text, indent)}`
  const tail = isOpen || isInLine ? '' : lineEnd + outer
  if (last === undefined) return splice(text, [place, place], entry + tail)
  if (commaAfter(text, last) !== undefined) return splice(text, [place, place], `${entry},`)
  // A comment may stand behind the last value, so the comma and the entry have places of their own.
  return splice(splice(text, [place, place], entry), [endOf(last), endOf(last)], ',')
}

function cut(text: string, member: Node): string {
  const parent = member.parent as Node
  const members = parent.children ?? []
  const comma = commaAfter(text, member)
  let rest = comma === undefined ? text : splice(text, [comma, comma + 1])
  // A member takes its line with it, unless something else stands there.
  const head = text.slice(0, member.offset)
  const gap = head.slice(head.trimEnd().length)
  const endsLine = /^[ \t]*[\r\n]/.test(rest.slice(endOf(member)))
  const ownGap = endsLine ? /(?:\r\n|\n|\r)?[ \t]*$/.exec(gap)?.[0] : /^[ \t]*$/.exec(gap)?.[0]
  rest = splice(rest, [member.offset - (ownGap?.length ?? 0), endOf(member)])
  const before = members[members.indexOf(member) - 1]
  // The comma that led to the last member goes with it.
  const leading = comma === undefined && before ? commaAfter(text, before) : undefined
  if (leading !== undefined) return splice(rest, [leading, leading + 1])
  const inside = [parent.offset + 1, endOf(parent) - 1 - (text.length - rest.length)] as const
  return rest.slice(...inside).trim() === '' ? splice(rest, inside) : rest
}

function commaAfter(text: string, member: Node): number | undefined {
  const scanner = createScanner(text, true)
  scanner.setPosition(endOf(member))
  scanner.scan()
  return text[scanner.getTokenOffset()] === ',' ? scanner.getTokenOffset() : undefined
}

function endOf({ offset, length }: Node): number {
  return offset + length
}

function format(value: unknown, text: string, indent: string): string {
  return JSON.stringify(value, undefined, unitOf(text)).replaceAll('\n', lineEndOf(text) + indent)
}

/** The spaces at the beginning of the line. */
function indentAt(text: string, position: number): string {
  const start = Math.max(text.lastIndexOf('\n', position), text.lastIndexOf('\r', position)) + 1
  return /^[ \t]*/.exec(text.slice(start, position))?.[0] ?? ''
}

/** One level of indentation in this file. */
function unitOf(text: string): string {
  return /[\r\n]([ \t]+)"/.exec(text)?.[1] ?? '  '
}
