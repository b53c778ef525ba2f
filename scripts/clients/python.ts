// The wrappers of Python: one class with all methods, a blocking twin of it, and a TypedDict for each result.

import type { Field, Method, Service, Struct, Type } from './model.ts'
import {
  type Files,
  fileOf,
  indented,
  marker,
  meaningOf,
  snake,
  spaced,
  summaryOf,
  wrapped,
} from './writing.ts'

const indent = '    '
const keywords = ['if', 'from', 'except']
const future = ['from __future__ import annotations']

export function* pythonFiles(services: readonly Service[]): Files {
  const methods = services.flatMap((one) => one.methods)
  const head = (about: string) => [`# ${marker}`, `"""${about}"""`]
  yield [
    'sdks/python/src/myelin/method_types.py',
    fileOf(
      head('The results of ``agent.methods``, and the parts of its parameters.'),
      future,
      ['from typing import Any, Literal, NotRequired, TypedDict'],
      ...services.flatMap((one) => one.structs).map(dictOf),
    ),
  ]
  yield [
    'sdks/python/src/myelin/methods.py',
    fileOf(
      head('The methods of an agent as docs/reference/sdk-methods.md lists them, with types.'),
      future,
      ['from collections.abc import Sequence', 'from typing import Any, Literal'],
      ['from . import method_types as t', 'from ._calls import MISSING, Caller, Flow', ''],
      [
        'class Methods(Caller):',
        `${indent}"""\`\`agent.methods\`\`. Times are in milliseconds, and results are dictionaries."""`,
      ],
      indented(indent, spaced(methods.map(methodOf))),
    ),
  ]
  yield [
    'sdks/python/src/myelin/_sync_methods.py',
    fileOf(
      head('The blocking twin of ``agent.methods``.'),
      future,
      ['from typing import Any'],
      [
        'from . import method_types as t',
        'from . import methods',
        'from ._sync_state import Changes',
        'from ._twin import Twin, blocking',
        '',
      ],
      [
        'class Methods(Twin[methods.Methods], of=methods.Methods):',
        ...indented(indent, methods.map(twinOf)),
      ],
    ),
  ]
}

function methodOf(method: Method): string[] {
  const { name, params, result, isStream } = method
  const value = result === undefined ? 'None' : typeOf(result, 't.')
  const declare = (field: Field) => {
    const type = typeOf(field.type, 't.', true)
    const absent = field.type.kind === 'any' ? ' = MISSING' : ' | None = None'
    return `${nameOf(field)}: ${type}${field.isOptional ? absent : ''},`
  }
  // None is a value of these parameters, and leaves out any other.
  const values = params.filter(({ type }) => type.kind === 'any')
  const pass = (field: Field) =>
    `${indent}${keywords.includes(field.name) ? nameOf(field) : field.name}=${nameOf(field)},`
  const given = [`${indent}"${name}",`, ...params.filter((one) => !values.includes(one)).map(pass)]
  if (values.length > 0)
    given.splice(
      1,
      0,
      `${indent}{${values.map((one) => `"${one.name}": ${nameOf(one)}`).join(', ')}},`,
    )
  const start =
    result === undefined ? 'await' : `result: ${isStream ? `Flow[${value}]` : value} = await`
  const call = `${start} self._${isStream ? 'follow' : 'call'}(`
  const returns = `) -> ${isStream ? `Flow[${value}]` : value}:`
  const signature = [
    `async def ${snake(name)}(`,
    ...indented(indent, ['self,', '*,', ...params.map(declare)]),
    returns,
  ]
  return [
    ...(params.length === 0 ? [`async def ${snake(name)}(self${returns}`] : signature),
    ...indented(indent, [
      ...docstring(summaryOf(method), params),
      ...(params.length === 0 ? [`${call}"${name}")`] : [call, ...given, ')']),
      ...(result === undefined ? [] : ['return result']),
    ]),
  ]
}

function twinOf({ name, result, isStream }: Method): string {
  const items = isStream && result !== undefined ? `, Changes[${typeOf(result, 't.')}]` : ''
  return `${snake(name)} = blocking(methods.Methods.${snake(name)}${items})`
}

/** A key such as `from` is no identifier, so its dictionary cannot be written as a class. */
function dictOf({ name, fields }: Struct): string[] {
  const typed = ({ type, isOptional }: Field) =>
    isOptional ? `NotRequired[${typeOf(type)}]` : typeOf(type)
  const lines = (write: (field: Field) => string) =>
    fields.flatMap((field) => [...wrapped('# ', field.describes), write(field)])
  if (!fields.some((field) => keywords.includes(field.name)))
    return [
      '',
      `class ${name}(TypedDict):`,
      ...indented(
        indent,
        lines((field) => `${field.name}: ${typed(field)}`),
      ),
    ]
  const entries = lines(
    (field) =>
      `"${field.name}": ${field.isOptional ? `"${typed(field).replaceAll('"', "'")}"` : typed(field)},`,
  )
  return [
    '',
    `${name} = TypedDict(`,
    ...indented(indent, [`"${name}",`, '{', ...indented(indent, entries), '},']),
    ')',
  ]
}

function typeOf(type: Type, module = '', isSent = false): string {
  if (type.kind === 'record') return module + type.name
  if (type.kind === 'list')
    return `${isSent ? 'Sequence' : 'list'}[${typeOf(type.item, module, isSent)}]`
  if (type.kind === 'map') return `dict[str, ${typeOf(type.item, module)}]`
  const literal = 'words' in type && `Literal[${type.words.map((word) => `"${word}"`).join(', ')}]`
  const text = literal && /^Literal\[.{1,70}\]$/.test(literal) ? literal : 'str'
  return {
    any: 'Any',
    object: 'dict[str, Any]',
    flag: 'bool',
    bytes: 'bytes',
    integer: 'int',
    number: 'float',
    text,
  }[type.kind]
}

function nameOf({ name }: Field): string {
  return keywords.includes(name) ? `${name}_` : snake(name)
}

function docstring(summary: string, params: readonly Field[]): string[] {
  const code = (text: string) => text.replace(/`(.*?)`/g, '``$1``')
  const explained = params.filter((field) =>
    typeOf(field.type).startsWith('Literal') ? field.describes : meaningOf(field),
  )
  const tags = explained.flatMap((field) =>
    wrapped('', code(`:param ${nameOf(field)}: ${meaningOf(field)}`), 96),
  )
  const lines = spaced([wrapped('', `"""${code(summary)}`, 96), tags])
  return lines.length === 1 ? [`${lines[0]}"""`] : [...lines, '"""']
}
