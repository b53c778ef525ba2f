// The methods that programs may call, in a form that is the same for every language.

import type { Check, Fields, Form } from '@myelin/base/check'
import type { MethodDeclaration, MethodDeclarations } from '@myelin/feature/methods'
import { doorMethods } from '../../packages/door/src/protocol/door-methods.ts'
import { builtInFeatures } from '../../runtime/agent/src/features/feature-list.ts'
import { sharedMethods } from '../../runtime/daemon/src/control/own-methods.ts'
import { pascal } from './writing.ts'

export type Type =
  | { readonly kind: 'any' | 'object' | 'flag' | 'bytes' | 'number' }
  | { readonly kind: 'text'; readonly words: readonly string[] }
  | { readonly kind: 'integer'; readonly isSigned: boolean; readonly fits32Bits: boolean }
  | { readonly kind: 'list' | 'map'; readonly item: Type }
  | { readonly kind: 'record'; readonly name: string }

export interface Field {
  readonly name: string
  readonly type: Type
  readonly isOptional: boolean
  /** Whether false, 0 or the empty text can stand for a field that is left out. */
  readonly omitsZero: boolean
  readonly describes: string
}

export interface Struct {
  readonly name: string
  readonly fields: readonly Field[]
  readonly uses: Set<'sent' | 'received'>
}

export interface Method {
  /** Its name in the protocol, such as `vault-get`. */
  readonly name: string
  /** Its name within its service, such as `get`. */
  readonly shortName: string
  readonly describes: string
  readonly caller: MethodDeclaration['caller']
  readonly params: readonly Field[]
  readonly result: Type | undefined
  readonly isStream: boolean
}

export interface Service {
  /** Such as `vaults`. */
  readonly name: string
  readonly methods: readonly Method[]
  readonly structs: readonly Struct[]
}

/** The features whose service has another name. */
const serviceNames: Readonly<Record<string, string>> = { vault: 'vaults' }

export async function loadServices(): Promise<Service[]> {
  const services = [serviceOf('core', { ...sharedMethods, ...doorMethods })]
  for (const { name, control } of builtInFeatures.toSorted((a, b) =>
    a.name.localeCompare(b.name, 'en'),
  )) {
    const { methods = {} } = (await control?.()) ?? {}
    services.push(serviceOf(serviceNames[name] ?? name, methods as MethodDeclarations))
  }
  return services.filter(({ methods }) => methods.length > 0)
}

function serviceOf(service: string, declarations: MethodDeclarations): Service {
  const structs = new Structs()
  const offered = Object.entries(declarations).filter(
    ([, one]) => one.caller !== undefined && !one.isInternal,
  )
  const methods = offered.map(([name, { describes, caller, params, result, yields }]): Method => {
    const returned = yields ?? (isHidden(result) ? undefined : result)
    return {
      name,
      shortName: service === 'core' ? name : name.replace(/^\w+-/, ''),
      describes,
      caller,
      params: structs.fieldsOf(params, pascal(name), 'sent'),
      result: returned && structs.typeOf(returned, `${pascal(name)}Result`, 'received'),
      isStream: yields !== undefined,
    }
  })
  return { name: service, methods, structs: [...structs.all.values()] }
}

/** Whether it is a record with only internal fields. */
function isHidden(check: Check<unknown> | undefined): boolean {
  const form = check?.form
  return form?.kind === 'record' && Object.values(form.fields).every((one) => 'isInternal' in one)
}

class Structs {
  readonly all = new Map<string, Struct>()
  readonly #sources = new Map<string, Fields>()

  fieldsOf(fields: Fields, owner: string, use: 'sent' | 'received'): Field[] {
    const shown = Object.entries(fields).filter(([, check]) => !('isInternal' in check))
    return shown.map(([name, check]) => ({
      name,
      type: this.typeOf(check, owner + pascal(name), use),
      isOptional: check.isOptional,
      omitsZero: omitsZero(check),
      describes: check.describes ?? '',
    }))
  }

  /** A record without a name of its own gets `name`. */
  typeOf({ form }: Check<unknown>, name: string, use: 'sent' | 'received'): Type {
    if (form === undefined) return { kind: 'any' }
    switch (form.kind) {
      case 'union':
        return { kind: 'any' }
      case 'text':
        return { kind: 'text', words: form.words ?? [] }
      case 'integer':
        return {
          kind: 'integer',
          isSigned: form.min < 0,
          fits32Bits: form.max < 2 ** 31 && !name.endsWith('Ms'),
        }
      case 'list':
      case 'map':
        return { kind: form.kind, item: this.typeOf(form.item, name, use) }
      case 'record':
        return this.#recordOf(form.fields, form.name ?? name, use)
      default:
        return { kind: form.kind }
    }
  }

  #recordOf(source: Fields, name: string, use: 'sent' | 'received'): Type {
    if ((this.#sources.get(name) ?? source) !== source)
      throw new Error(`two records are called ${name}`)
    this.#sources.set(name, source)
    const struct = {
      name,
      fields: this.fieldsOf(source, name, use),
      uses: new Set(this.all.get(name)?.uses),
    }
    if (struct.fields.length === 0) throw new Error(`the record ${name} has no fields`)
    if ('self' in source) throw new Error(`the field "self" of ${name} has no name in Rust`)
    struct.uses.add(use)
    this.all.set(name, struct)
    return { kind: 'record', name }
  }
}

const zeros: Partial<Record<Form['kind'], unknown>> = {
  text: '',
  flag: false,
  integer: 0,
  number: 0,
}

function omitsZero(check: Check<unknown>): boolean {
  const zero = check.form && zeros[check.form.kind]
  return zero !== undefined && (check.default === zero || !check.accepts(zero))
}
