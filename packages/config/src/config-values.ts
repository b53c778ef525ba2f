// Checks one value against one setting, and says what a correct value looks like. Texts from the
// environment or a flag are converted to the setting's kind. Pure.

import { anyText, type Check, expecting, listOf, matching, oneOf, whole } from '@myelin/base/check'
import { is } from '@myelin/base/options'
import type { ChoiceSetting, IntegerSetting, ListSetting, Setting, TextForm } from '@myelin/feature'
import { quote } from '@myelin/feature'
import { listItemsMax, textLengthMax } from './limits.ts'
import { ambiguityOf, readChoice, readFlag, readInteger } from './written-value.ts'

export type Verdict =
  | { readonly ok: true; readonly value: unknown }
  | { readonly ok: false; readonly problem: string; readonly expected: string }

/** Checks a value that has a type already, because it comes from a file or from code. */
export function checkValue(setting: Setting, value: unknown): Verdict {
  switch (setting.kind) {
    case 'text':
      // `null` in YAML and JSON unsets an optional setting.
      if (setting.default === undefined && (value === null || value === undefined))
        return right(undefined)
      return checkText(value, setting.form, expectation(setting))
    case 'integer':
      return checkInteger(setting, value)
    case 'flag': {
      const flag = typeof value === 'string' ? readFlag(value) : value
      return is.flag.accepts(flag) ? right(flag) : wrong(value, expectation(setting))
    }
    case 'choice':
      return checkChoice(setting, value)
    case 'list':
      return checkList(setting, value)
  }
}

/** Checks a text from the environment or a flag. Lists are separated by commas, or written as a JSON array. */
export function checkWrittenValue(setting: Setting, written: string): Verdict {
  return checkValue(setting, setting.kind === 'list' ? readList(written) : written)
}

/** Describes a correct value, for errors and for the reference. */
export function expectation(setting: Setting): string {
  return checkOf(setting).expects
}

/** The check of a value that has been converted to the kind of its setting. */
function checkOf(setting: Setting): Check<unknown> {
  switch (setting.kind) {
    case 'text':
      return textOf(setting.form)
    case 'integer': {
      const { min, max, unit } = setting
      return whole(min, max, `a whole number of ${unit} from ${min} to ${max}`)
    }
    case 'flag':
      return is.flag
    case 'choice':
      return oneOf(...setting.choices)
    case 'list': {
      const { choices, form, itemsMin, itemsMax = listItemsMax } = setting
      const items = choices
        ? `of ${choices.join(', ')}`
        : form
          ? `in which each item is ${form.says}`
          : 'of texts'
      const expects = `a list ${items}${itemsMin === 1 ? ', not empty' : ''}, without duplicates`
      return expecting(expects, listOf(choices ? oneOf(...choices) : textOf(form), itemsMax))
    }
  }
}

function textOf(form: TextForm | undefined): Check<string> {
  return form === undefined ? anyText : matching(form.pattern, form.says)
}

function checkText(value: unknown, form: TextForm | undefined, expected: string): Verdict {
  if (typeof value === 'number' || typeof value === 'bigint' || typeof value === 'boolean') {
    // The original text is lost: 007 has become 7.
    const kind = typeof value === 'boolean' ? 'true or false' : 'a number'
    const problem = `without quotes this is ${kind}, but the setting needs a text`
    return { ok: false, problem, expected: `quotes around it; ${expected}` }
  }
  if (typeof value !== 'string') return wrong(value, expected)
  if (value.length > textLengthMax) {
    return { ok: false, problem: `the text is too long (${value.length} characters)`, expected }
  }
  const read = form?.read?.(value) ?? value
  if (typeof read !== 'string') return { ok: false, ...read }
  if (textOf(form).accepts(read)) return right(read)
  if (form?.isPrivate !== true) return wrong(value, expected)
  return { ok: false, problem: 'the value is not allowed', expected }
}

/** `versionMin = 1.3` without quotes is a number, and can only mean one of the choices. */
function checkChoice(setting: ChoiceSetting, value: unknown): Verdict {
  const written = typeof value === 'number' ? String(value) : value
  const choice = typeof written === 'string' ? readChoice(setting.choices, written) : undefined
  return choice === undefined ? wrong(value, expectation(setting)) : right(choice)
}

function checkInteger(setting: IntegerSetting, given: unknown): Verdict {
  const { expects: expected, accepts } = checkOf(setting)
  const value = typeof given === 'string' ? (readInteger(setting, given) ?? given) : given
  const ambiguity = typeof value === 'string' ? ambiguityOf(setting, value) : undefined
  if (ambiguity !== undefined) return { ok: false, ...ambiguity }
  if (accepts(value)) return right(value === 0 ? 0 : value)
  if (typeof value === 'bigint' || Number.isInteger(value))
    return { ok: false, problem: `${quote(value)} is out of range`, expected }
  if (typeof value !== 'number') return wrong(value, expected)
  return { ok: false, problem: `${value} is not a whole number`, expected }
}

function checkList(setting: ListSetting, value: unknown): Verdict {
  const expected = expectation(setting)
  if (!Array.isArray(value)) return wrong(value, expected)
  const itemsMin = setting.itemsMin ?? 0
  const itemsMax = setting.itemsMax ?? listItemsMax
  if (value.length < itemsMin || value.length > itemsMax) {
    const problem = `${value.length} items are ${value.length < itemsMin ? 'too few' : 'too many'}`
    return { ok: false, problem, expected: `${itemsMin} to ${itemsMax} items` }
  }
  const seen = new Set<unknown>()
  for (const [index, item] of value.entries()) {
    const subject = `item ${index + 1}, ${quote(item)}, is`
    const verdict = checkItem(setting, item, expected)
    if (!verdict.ok) {
      const isOwn = verdict.expected !== expected
      const problem = isOwn ? `item ${index + 1}: ${verdict.problem}` : `${subject} not allowed`
      return { ok: false, problem, expected: verdict.expected }
    }
    if (seen.has(verdict.value)) return { ok: false, problem: `${subject} repeated`, expected }
    seen.add(verdict.value)
  }
  return right(Object.freeze([...seen]))
}

function checkItem(setting: ListSetting, item: unknown, expected: string): Verdict {
  if (setting.choices === undefined) return checkText(item, setting.form, expected)
  const choice = typeof item === 'string' ? readChoice(setting.choices, item) : undefined
  return choice === undefined ? wrong(item, expected) : right(choice)
}

function readList(written: string): unknown {
  // `[::1]:4001` is not JSON.
  const isJson = /^\s*\[(?![\da-f:.]*:[\da-f:.]*\]:)/i.test(written)
  if (!isJson) return written.split(',').map((item) => item.trim())
  try {
    return JSON.parse(written)
  } catch {
    return written
  }
}

function right(value: unknown): Verdict {
  return { ok: true, value }
}

function wrong(value: unknown, expected: string): Verdict {
  return { ok: false, problem: `${quote(value)} is not allowed`, expected }
}
