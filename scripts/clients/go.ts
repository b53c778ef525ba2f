// The wrappers of Go: a type for each service, and structs for parameters and results. They use methods.go.

import type { Field, Method, Service, Struct, Type } from './model.ts'
import { type Files, fileOf, marker, meaningOf, pascal, summaryOf, wrapped } from './writing.ts'

export function* goFiles(services: readonly Service[]): Files {
  for (const { name, methods, structs } of services) {
    const service = pascal(name)
    const blocks = [
      [
        `// ${service} has the methods of the section "${service}" in docs/reference/sdk-methods.md.`,
        `type ${service} struct{ agent *Agent }`,
      ],
      [
        `// ${service} returns the typed methods of that name.`,
        `func (a *Agent) ${service}() ${service} { return ${service}{a} }`,
      ],
      ...methods.flatMap((method) => methodOf(service, method)),
      ...structs.map(structOf),
    ]
    const hasRaw = blocks.flat().some((line) => line.includes('json.RawMessage'))
    const imports = hasRaw
      ? ['import (', '\t"context"', '\t"encoding/json"', ')']
      : ['import "context"']
    yield [
      `sdks/go/${name}_gen.go`,
      fileOf([`// ${marker}`], ['package myelin'], imports, ...blocks),
    ]
  }
}

function methodOf(service: string, method: Method): string[][] {
  const { name, params, result, isStream } = method
  const own = nameOf(method.shortName)
  const paramsType = `${pascal(name)}Params`
  const [declared, passed] =
    params.length === 0 ? ['', 'nil'] : [`, params ${paramsType}`, 'params']
  const value = result && typeOf(result, false)
  const returns =
    value === undefined ? 'error' : `(${isStream ? `*Items[${value}]` : value}, error)`
  const helper = value === undefined ? 'do' : `${isStream ? 'follow' : 'call'}[${value}]`
  const summary = summaryOf(method).replace(/^./, (letter) => letter.toLowerCase())
  return [
    [
      ...wrapped('// ', plain(`${own} ${summary}`)),
      `func (s ${service}) ${own}(ctx context.Context${declared}) ${returns} {`,
      `\treturn ${helper}(ctx, s.agent, "${name}", ${passed})`,
      '}',
    ],
    params.length === 0
      ? []
      : [
          `// ${paramsType} are the parameters of [${service}.${own}].`,
          ...bodyOf(paramsType, params, true),
        ],
  ]
}

function structOf({ name, fields, uses }: Struct): string[] {
  const what = uses.has('received') ? 'a result, or a part of one' : 'a part of parameters'
  return [`// ${name} is ${what}.`, ...bodyOf(name, fields, !uses.has('received'))]
}

/** As gofmt does, it aligns each run of fields that no comment interrupts. */
function bodyOf(name: string, fields: readonly Field[], isSent: boolean): string[] {
  const runs: { comment: string[]; rows: string[][] }[] = []
  for (const field of fields) {
    const comment = wrapped('\t// ', plain(meaningOf(field)))
    if (comment.length > 0 || runs.length === 0) runs.push({ comment, rows: [] })
    const tag = `\`json:"${field.name}${field.isOptional ? ',omitempty' : ''}"\``
    runs.at(-1)?.rows.push([nameOf(field.name), fieldTypeOf(field, isSent), tag])
  }
  const lines = runs.flatMap(({ comment, rows }) => {
    const width = (at: number) => Math.max(...rows.map((row) => row[at]?.length ?? 0))
    const aligned = rows.map((row) =>
      row
        .map((cell, at) => cell.padEnd(width(at)))
        .join(' ')
        .trimEnd(),
    )
    return [...comment, ...aligned.map((row) => `\t${row}`)]
  })
  return [`type ${name} struct {`, ...lines, '}']
}

/** A pointer tells a missing field from a zero value where that matters. */
function fieldTypeOf({ type, isOptional, omitsZero }: Field, isSent: boolean): string {
  const isScalar = ['flag', 'integer', 'number', ...(isSent ? ['text'] : [])].includes(type.kind)
  const isPointer = isOptional && (type.kind === 'record' || (isScalar && !omitsZero))
  return (isPointer ? '*' : '') + typeOf(type, isSent)
}

function typeOf(type: Type, isSent: boolean): string {
  if (type.kind === 'record') return type.name
  if (type.kind === 'integer') return type.fits32Bits ? 'int' : 'int64'
  if ('item' in type)
    return (type.kind === 'list' ? '[]' : 'map[string]') + typeOf(type.item, isSent)
  const any = isSent ? 'any' : 'json.RawMessage'
  return {
    any,
    object: 'map[string]any',
    flag: 'bool',
    bytes: 'Bytes',
    number: 'float64',
    text: 'string',
  }[type.kind]
}

function nameOf(name: string): string {
  return pascal(name).replace(/^(Id|Ttl)(?![a-z])/, (initials) => initials.toUpperCase())
}

function plain(text: string): string {
  return text.replaceAll('`', '')
}
