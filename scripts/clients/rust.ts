// The wrappers of Rust: a module for each service, with structs for parameters and results. They use methods.rs.

import type { Field, Method, Service, Struct, Type } from './model.ts'
import {
  type Files,
  fileOf,
  indented,
  marker,
  meaningOf,
  pascal,
  snake,
  spaced,
  summaryOf,
  wrapped,
} from './writing.ts'

const indent = '    '
const keywords = ['if', 'type', 'move', 'yield']

export function* rustFiles(services: readonly Service[]): Files {
  for (const { name, methods, structs } of services) {
    const own = pascal(name)
    const about = `The methods of the section "${own}" in docs/reference/sdk-methods.md.`
    const until = [
      '/// Lets a signal end the calls that you make with the result.',
      "pub fn until(self, signal: &'a Signal) -> Self {",
      `${indent}Self(self.0.until(signal))`,
      '}',
    ]
    const params = methods
      .filter((method) => method.params.length > 0)
      .map(
        (method): Struct => ({
          name: `${pascal(method.name)}Params`,
          fields: method.params,
          uses: new Set(['sent']),
        }),
      )
    const blocks = [
      [`/// ${about}`, '#[derive(Clone, Copy)]', `pub struct ${own}<'a>(Caller<'a>);`],
      [
        'impl Agent {',
        ...indented(indent, [
          `/// ${about}`,
          `pub fn ${name}(&self) -> ${own}<'_> {`,
          `${indent}${own}(Caller::new(self))`,
          '}',
        ]),
        '}',
      ],
      [
        `impl<'a> ${own}<'a> {`,
        ...indented(indent, spaced([until, ...methods.map(methodOf)])),
        '}',
      ],
      ...params.flatMap((one) =>
        structOf(one, 'Parameters. Fill in the optional ones with `..Default::default()`.'),
      ),
      ...structs.flatMap((one) =>
        structOf(
          one,
          one.uses.has('received') ? 'A result, or a part of one.' : 'A part of parameters.',
        ),
      ),
    ]
    const used = (...names: string[]) =>
      names
        .filter((one) =>
          new RegExp(`\\b${one}\\b`).test(
            blocks
              .flat()
              .filter((line) => !line.includes('///'))
              .join(),
          ),
        )
        .join(', ')
    const imports = [
      `use crate::methods::{${used('Caller', 'Decode', 'Encode', 'Fields', 'Object')}};`,
      `use crate::{${used('Agent', 'Error', 'Items', 'Json', 'Signal')}};`,
      ...(used('BTreeMap') ? ['use std::collections::BTreeMap;'] : []),
    ]
    const head = [
      `//! ${about}`,
      '',
      '// A field without a comment is explained by its name.',
      '#![allow(missing_docs)]',
    ]
    yield [`sdks/rust/src/methods/${name}.rs`, fileOf([`// ${marker}`], head, imports, ...blocks)]
  }
}

function methodOf(method: Method): string[] {
  const { name, params, result, isStream } = method
  const value = result === undefined ? '()' : typeOf(result)
  const [declared, passed] =
    params.length === 0 ? ['', '&()'] : [`, params: &${pascal(name)}Params`, 'params']
  return [
    ...wrapped('/// ', summaryOf(method), 96),
    `pub fn ${nameOf(method.shortName)}(&self${declared}) -> Result<${isStream ? `Items<${value}>` : value}, Error> {`,
    `${indent}self.0.${isStream ? 'follow' : 'call'}("${name}", ${passed})`,
    '}',
  ]
}

function structOf({ name, fields, uses }: Struct, about: string): string[][] {
  const isPlain = (field: Field) =>
    !field.isOptional || (field.type.kind === 'flag' && field.omitsZero)
  const declare = (field: Field) => [
    ...wrapped('/// ', meaningOf(field), 96),
    `pub ${nameOf(field.name)}: ${isPlain(field) ? typeOf(field.type) : `Option<${typeOf(field.type)}>`},`,
  ]
  const written = fields.map((field) => {
    const isFlag = field.isOptional && isPlain(field)
    return `${indent}.${isFlag ? 'flag' : 'with'}("${field.name}", ${isFlag ? '' : '&'}self.${nameOf(field.name)})`
  })
  const read = fields.map((field) => `${indent}${nameOf(field.name)}: fields.get("${field.name}"),`)
  const implement = (trait: string, signature: string, body: readonly string[]) => [
    `impl ${trait} for ${name} {`,
    ...indented(indent, [`${signature} {`, ...indented(indent, body), '}']),
    '}',
  ]
  const isOnlyRead = !uses.has('sent')
  return [
    [
      `/// ${about}`,
      '#[derive(Clone, Debug, Default, PartialEq)]',
      ...(isOnlyRead ? ['#[non_exhaustive]'] : []),
      `pub struct ${name} {`,
      ...indented(indent, fields.flatMap(declare)),
      '}',
    ],
    isOnlyRead
      ? []
      : implement('Encode', 'fn encode(&self) -> Result<Option<String>, Error>', [
          'Object::default()',
          ...written,
          `${indent}.end()`,
        ]),
    uses.has('received')
      ? implement('Decode', 'fn decode(json: &str) -> Self', [
          'let fields = Fields::of(json);',
          'Self {',
          ...read,
          '}',
        ])
      : [],
  ]
}

function typeOf(type: Type): string {
  if (type.kind === 'record') return type.name
  if (type.kind === 'integer') return type.isSigned ? 'i64' : 'u64'
  if ('item' in type)
    return `${type.kind === 'list' ? 'Vec<' : 'BTreeMap<String, '}${typeOf(type.item)}>`
  return {
    any: 'Json',
    object: 'Json',
    flag: 'bool',
    bytes: 'Vec<u8>',
    number: 'f64',
    text: 'String',
  }[type.kind]
}

function nameOf(name: string): string {
  return keywords.includes(name) ? `r#${name}` : snake(name)
}
