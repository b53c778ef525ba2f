// The wrappers of Java: a class for each service, with records for results. They use Fields.java.

import type { Field, Method, Service, Struct, Type } from './model.ts'
import {
  camel,
  type Files,
  fileOf,
  indented,
  marker,
  meaningOf,
  pascal,
  spaced,
  summaryOf,
  wrapped,
} from './writing.ts'

const indent = '    '
const imports = ['java.util.List', 'java.util.Map', 'java.util.concurrent.CompletableFuture']

export function* javaFiles(services: readonly Service[]): Files {
  for (const { name, methods, structs } of services) {
    // `Jobs` is written by hand, and extends its generated class.
    const [kind, own] = name === 'jobs' ? ['abstract', 'JobMethods'] : ['final', pascal(name)]
    const members = [
      ['final Reconnector links;'],
      [`${own}(Reconnector links) {`, `${indent}this.links = links;`, '}'],
      ...methods.map(methodOf),
      ...methods.filter(({ params }) => params.length > 0).map(paramsOf),
      ...structs.map(recordOf),
    ]
    const body = [
      ...javadoc(`The methods of the section "${pascal(name)}" in docs/reference/sdk-methods.md.`),
      `public ${kind} class ${own} {`,
      ...indented(indent, spaced(members)),
      '}',
    ]
    const used = imports.filter((one) =>
      body.some((line) => line.includes(`${one.split('.').at(-1)}<`)),
    )
    yield [
      `sdks/java/src/myelin/${own}.java`,
      fileOf(
        [`// ${marker}`],
        ['package myelin;'],
        used.map((one) => `import ${one};`),
        body,
      ),
    ]
  }
}

function methodOf(method: Method): string[] {
  const { name, params, result, isStream } = method
  const value = result === undefined ? 'Void' : typeOf(result)
  const [declared, passed] =
    params.length === 0 ? ['', 'Map.of()'] : [`${pascal(name)}Params params`, 'params.fields']
  const read = result === undefined ? 'result -> null' : readerOf(result)
  return [
    ...javadoc(summaryOf(method)),
    `public CompletableFuture<${isStream ? `Values<${value}>` : value}> ${camel(method.shortName)}(${declared}) {`,
    `${indent}return ${isStream ? 'Fields.follow(links, ' : 'links.call('}"${name}", ${passed}, ${read});`,
    '}',
  ]
}

function paramsOf({ name, shortName, params }: Method): string[] {
  const own = `${pascal(name)}Params`
  const required = params.filter(({ isOptional }) => !isOptional)
  const put = (field: Field) => `${indent}fields.put("${field.name}", ${writtenOf(field)});`
  const declare = (field: Field) => `${typeOf(field.type, true)} ${nameOf(field)}`
  const members = [
    ['private final Map<String, Object> fields = Json.object();'],
    [
      ...javadoc('Takes the required parameters.', required),
      `public ${own}(${required.map(declare).join(', ')}) {`,
      ...required.map(put),
      '}',
    ],
    ...params
      .filter(({ isOptional }) => isOptional)
      .map((field) => [
        ...javadoc(meaningOf(field)),
        `public ${own} ${nameOf(field)}(${declare(field)}) {`,
        put(field),
        `${indent}return this;`,
        '}',
      ]),
  ]
  return [
    `/** The parameters of {@link #${camel(shortName)}}. */`,
    `public static final class ${own} {`,
    ...indented(indent, spaced(members)),
    '}',
  ]
}

function recordOf({ name, fields, uses }: Struct): string[] {
  const listed = (items: readonly string[], end: string) =>
    items.map((item, at) => `${indent}${indent}${item}${at === items.length - 1 ? end : ','}`)
  const isPrimitive = ({ isOptional, omitsZero }: Field) => !isOptional || omitsZero
  const readOne = (field: Field) => {
    const value = `fields.get("${field.name}")`
    const { type } = field
    if (field.isOptional && !field.omitsZero && type.kind !== 'any')
      return `Fields.optional(${value}, ${readerOf(type)})`
    return readOf(type, value)
  }
  const read = [
    `static ${name} read(Object json) {`,
    `${indent}Map<String, Object> fields = Fields.object(json);`,
    `${indent}return new ${name}(`,
    ...indented(indent, listed(fields.map(readOne), ');')),
    '}',
  ]
  const pairs = fields.map((field) => `"${field.name}", ${writtenOf(field)}`)
  const write = [
    'Map<String, Object> write() {',
    `${indent}return Fields.present(${pairs.join(', ')});`,
    '}',
  ]
  return [
    ...javadoc(
      fields.some((one) => one.isOptional) ? 'A field that is missing is null or false.' : '',
      fields,
    ),
    `public record ${name}(`,
    ...listed(
      fields.map((field) => `${typeOf(field.type, isPrimitive(field))} ${nameOf(field)}`),
      ') {',
    ),
    ...indented(indent, spaced([uses.has('received') ? read : [], uses.has('sent') ? write : []])),
    '}',
  ]
}

function typeOf(type: Type, isPrimitive = false): string {
  if (type.kind === 'record') return type.name
  if ('item' in type)
    return `${type.kind === 'list' ? 'List<' : 'Map<String, '}${typeOf(type.item)}>`
  const scalars = isPrimitive
    ? { flag: 'boolean', integer: 'long', number: 'double' }
    : { flag: 'Boolean', integer: 'Long', number: 'Double' }
  return {
    ...scalars,
    any: 'Object',
    object: 'Map<String, Object>',
    bytes: 'byte[]',
    text: 'String',
  }[type.kind]
}

/** An expression that converts the JSON `value`. */
function readOf(type: Type, value: string): string {
  if (type.kind === 'any') return value
  if ('item' in type) return `Fields.${type.kind}(${value}, ${readerOf(type.item)})`
  return `${readerOf(type).replace('::', '.')}(${value})`
}

function readerOf(type: Type): string {
  if (type.kind === 'any' || 'item' in type) return `value -> ${readOf(type, 'value')}`
  return type.kind === 'record' ? `${type.name}::read` : `Fields::${type.kind}`
}

function writtenOf(field: Field): string {
  const { type } = field
  if (type.kind === 'record') return `${nameOf(field)}.write()`
  const isOfRecords = type.kind === 'list' && type.item.kind === 'record'
  return isOfRecords
    ? `${nameOf(field)}.stream().map(${typeOf(type.item)}::write).toList()`
    : nameOf(field)
}

function nameOf({ name }: Field): string {
  return name === 'if' ? 'if_' : name
}

function javadoc(text: string, params: readonly Field[] = []): string[] {
  const tags = params
    .filter(meaningOf)
    .map((field) => `@param ${nameOf(field)} ${meaningOf(field)}`)
  const lines = [text, ...tags].flatMap((one) =>
    wrapped(' * ', one.replace(/`(.*?)`/g, '{@code $1}'), 110),
  )
  return lines.length > 1 ? ['/**', ...lines, ' */'] : lines.map((line) => `/**${line.slice(2)} */`)
}
