// The arguments of a tool. A model that has guessed a name is told the right ones.

import { fromJsonSchema } from '@modelcontextprotocol/server'
import { firstLine } from '../../plain-text.ts'
import type { AssistantTool } from './assistant-tools.ts'

const namesLengthMax = 200

type Schema = ReturnType<typeof fromJsonSchema<Record<string, unknown>>>

export function toolSchema({ properties, required }: AssistantTool): Schema {
  const schema = { type: 'object', properties, required, additionalProperties: false } as const
  const standard = fromJsonSchema<Record<string, unknown>>(schema as never)['~standard']
  const known = Object.keys(properties)
  const validate: typeof standard.validate = (given) => {
    const unknown = Object.keys(Object(given)).filter((name) => !known.includes(name))
    if (unknown.length === 0) return standard.validate(given)
    const names = firstLine(unknown.join(', '), namesLengthMax)
    const message = `nothing was done: there is no argument ${names}; it takes ${known.join(', ') || 'none'}`
    return { issues: [{ message }] }
  }
  return { '~standard': { ...standard, validate } }
}
