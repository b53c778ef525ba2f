// docs/reference/sdk-methods.md: a table of methods for each service, and one of its types.

import type { Field, Method, Service, Struct, Type } from './model.ts'
import { type Files, fileOf, marker, pascal } from './writing.ts'

const introduction = `# Methods for other languages

Programs call these methods through the [SDK protocol](../../spec/sdk-protocol.md#calls). Python, Go, Java and Rust have
[typed wrappers](../guides/programs/other-languages.md#typed-methods) for all of them.

A field in *italics* is optional. Times are in milliseconds, and an agent is named by its id or name. A method that *streams* is read with
[\`follow\`](../../spec/sdk-protocol.md#methods-that-stream). The numbers of locks, proposals, transactions, workers and runs count only on the connection that got them.

A [program with limits](../../spec/sdk-protocol.md#rights) can call only the methods that are marked **any**. Those marked **owner** are only for
the program that has started the agent; at a running agent, use the command. The fields of a result of the type *object* are those that the
command of the same name prints with \`--json\`. The methods of workers have [further rules](jobs.md#at-the-door).

To read and then write in a vault, follow \`vault-transaction\`, which begins when it has [its turn](state.md#transactions). Pass its number as
\`transaction\` to \`vault-get\`, and finally to \`vault-commit\`. If a change is refused, the channel closes or the program ends, nothing is stored.`

export function* referenceFiles(services: readonly Service[]): Files {
  const sections = services.flatMap(({ name, methods, structs }) => {
    const uses = (struct: Struct) =>
      methods.filter(({ result }) => result?.kind === 'record' && result.name === struct.name)
    // The result of a single method stands in its row.
    const inline = structs.filter((one) => uses(one).length === 1 && one.name.endsWith('Result'))
    const listed = structs.filter((one) => !inline.includes(one))
    const shared = sharedFields([
      ...methods.flatMap(({ params }) => params),
      ...structs.flatMap(({ fields }) => fields),
    ])
    const glossary = shared.map((one) => `- \`${one.name}\`: ${one.describes}`)
    return [
      [`## ${pascal(name)}`],
      ...(shared.length > 0
        ? [['These fields mean the same throughout this section:', '', ...glossary]]
        : []),
      [
        '| Method | Description | Parameters | Result |',
        '|---|---|---|---|',
        ...methods.map((one) => rowOf(one, inline, shared)),
      ],
      [
        '| Type | Fields |',
        '|---|---|',
        ...listed.map((one) => `| ${one.name} | ${fieldsOf(one.fields, shared)} |`),
      ],
    ]
  })
  yield [
    'docs/reference/sdk-methods.md',
    fileOf([introduction], [`<!-- ${marker} -->`], ...sections),
  ]
}

function rowOf(
  { name, describes, caller, params, result, isStream }: Method,
  inline: readonly Struct[],
  shared: readonly Field[],
): string {
  const marks = [`\`${name}\``, isStream && '*streams*', caller !== 'whole' && `**${caller}**`]
  const own = inline.find((one) => result?.kind === 'record' && result.name === one.name)
  const returned =
    own === undefined ? ((result && typeOf(result)) ?? '') : fieldsOf(own.fields, shared)
  return `| ${marks.filter(Boolean).join(', ')} | ${describes} | ${fieldsOf(params, shared)} | ${returned} |`
}

/** Fields whose name occurs several times, and always with the same description. */
function sharedFields(fields: readonly Field[]): readonly Field[] {
  return [...Map.groupBy(fields, ({ name }) => name).values()].flatMap(([first, ...others]) =>
    first?.describes &&
    others.length > 0 &&
    others.every(({ describes }) => describes === first.describes)
      ? [first]
      : [],
  )
}

function fieldsOf(fields: readonly Field[], shared: readonly Field[]): string {
  const fieldOf = ({ name, type, isOptional, describes }: Field) => {
    const named = isOptional ? `*\`${name}\`*` : `\`${name}\``
    const isDescribed = describes !== '' && !shared.some((one) => one.name === name)
    return `${named}: ${typeOf(type)}${isDescribed ? `. ${describes}` : ''}`
  }
  return fields.map(fieldOf).join('<br>')
}

function typeOf(type: Type): string {
  if (type.kind === 'record') return type.name
  if ('item' in type) return `${type.kind} of ${typeOf(type.item)}`
  if (type.kind === 'text' && type.words.length > 0)
    return type.words.map((word) => `\`${word}\``).join(', ')
  return (
    { any: '[value](../../spec/sdk-protocol.md#values)', flag: 'boolean' }[type.kind as string] ??
    type.kind
  )
}
