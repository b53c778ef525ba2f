// Forms of binary records. One description writes a value, and reads and checks it.

import { ByteReader, ByteWriter, utf8Decode, utf8EncodePooled } from '@myelin/base'

export interface Field<Value> {
  write(writer: ByteWriter, value: Value): void
  /** Throws for anything that is no such value. */
  read(reader: ByteReader): Value
}

export type Fields<Value> = { readonly [Name in keyof Value]-?: Field<Value[Name]> }

const malformed = new Error('the record is malformed')

export function encodeField<Value>(field: Field<Value>, value: Value): Uint8Array {
  const writer = new ByteWriter()
  field.write(writer, value)
  return writer.view()
}

/** Undefined unless all that is left is one such value. Its bytes are views. */
export function readField<Value>(
  field: Field<Value>,
  reader: ByteReader,
): { value: Value } | undefined {
  try {
    const value = field.read(reader)
    return reader.isComplete ? { value } : undefined
  } catch (error) {
    if (error === malformed) return undefined
    throw error
  }
}

export function decodeField<Value>(field: Field<Value>, bytes: Uint8Array): Value | undefined {
  return readField(field, new ByteReader(bytes))?.value
}

export const nothing: Field<void> = { write: () => {}, read: () => undefined }

/** A field that an earlier format lacks. It takes no bytes, and reads as the given value. */
export function absent<Value>(value: Value): Field<Value> {
  return { write: () => {}, read: () => value }
}

export const flag: Field<boolean> = {
  write: (writer, value) => writer.u8(value ? 1 : 0),
  read: (reader) => reader.u8() !== 0,
}

/** A whole number, as a float of 64 bits. */
export function whole(min = 0, max = Number.MAX_SAFE_INTEGER): Field<number> {
  return {
    write: (writer, value) => writer.f64(value),
    read: (reader) => {
      const value = reader.f64()
      return valid(value, Number.isInteger(value) && value >= min && value <= max)
    },
  }
}

export function bytes(bytesMax: number): Field<Uint8Array> {
  return {
    write: (writer, value) => writer.bytes32(value),
    read: (reader) => valid(reader.bytes32(bytesMax), reader.isValid),
  }
}

export function text<Text extends string = string>(
  bytesMax: number,
  pattern?: RegExp,
): Field<Text> {
  return {
    write: (writer, value) => writer.bytes16(utf8EncodePooled(value)),
    read: (reader) => {
      const value = utf8Decode(reader.bytes16(bytesMax))
      return valid(value as Text, value !== undefined && pattern?.test(value) !== false)
    },
  }
}

export function oneOf<Word extends string>(words: readonly Word[]): Field<Word> {
  return {
    write: (writer, value) => writer.u8(words.indexOf(value)),
    read: (reader) => {
      const word = words[reader.u8()]
      return valid(word as Word, word !== undefined)
    },
  }
}

export function optional<Value>(field: Field<Value>): Field<Value | undefined> {
  return {
    write: (writer, value) => {
      flag.write(writer, value !== undefined)
      if (value !== undefined) field.write(writer, value)
    },
    read: (reader) => (flag.read(reader) ? field.read(reader) : undefined),
  }
}

/** An optional field at the very end, which takes no bytes when it is missing. */
export function trailing<Value>(field: Field<Value>): Field<Value | undefined> {
  return {
    write: (writer, value) => {
      if (value !== undefined) field.write(writer, value)
    },
    read: (reader) => (reader.remaining > 0 ? field.read(reader) : undefined),
  }
}

export function listOf<Item>(item: Field<Item>, lengthMax: number): Field<readonly Item[]> {
  return {
    write: (writer, items) => {
      writer.u32(items.length)
      for (const one of items) item.write(writer, one)
    },
    read: (reader) => {
      const length = reader.u32()
      const items: Item[] = valid([], length <= Math.min(lengthMax, reader.remaining))
      while (items.length < length) items.push(item.read(reader))
      return items
    },
  }
}

/** The fields follow each other in the order in which they are named here. */
export function record<Value>(fields: Fields<Value>): Field<Value> {
  const names = Object.keys(fields) as (keyof Value)[]
  const forms = Object.values(fields) as Field<Value[keyof Value]>[]
  return {
    write: (writer, value) => {
      for (let i = 0; i < names.length; i += 1)
        forms[i]?.write(writer, value[names[i] as keyof Value])
    },
    read: (reader) => {
      const value: Partial<Value> = {}
      for (let i = 0; i < names.length; i += 1)
        value[names[i] as keyof Value] = forms[i]?.read(reader)
      return value as Value
    },
  }
}

function valid<Value>(value: Value, isValid: boolean): Value {
  if (!isValid) throw malformed
  return value
}
