// Buttons and fields that call the agent.

import type { ViewAction } from '@myelin/feature'
import type { ComponentChildren, VNode } from 'preact'
import { useContext, useId } from 'preact/hooks'
import { hrefOf } from '../address.ts'
import { guard } from '../click-guard.ts'
import { ButtonLabel } from '../icons.tsx'
import { act, type Deed, state } from '../store.ts'
import { ReportOutcome } from './cards.tsx'
import { personLengthMax, usePerson } from './person.ts'
import { ViewName } from './phrase.tsx'

interface ButtonProps<Value> {
  readonly deed: Deed<Value>
  readonly label: string
  /** What screen readers say after the label. */
  readonly about?: string
  readonly confirm?: string | undefined
  readonly kind?: ViewAction['kind']
}

/**
 * A disabled button would lose the focus, so a busy one only says that it is. A confirmation floats
 * above the page, so it moves nothing, and it closes when what it would confirm changes.
 */
export function Button<Value>(props: ButtonProps<Value>): VNode {
  const { deed, label, about, confirm, kind = 'plain' } = props
  const report = useContext(ReportOutcome)
  const id = useId()
  const meaning = JSON.stringify([deed.about, deed.call, label, confirm])
  const run = (): void => void act(deed, report)
  const propsFor = (text: string) =>
    ({
      dir: 'auto',
      'data-deed': meaning,
      'aria-disabled': state.busy.has(deed.about),
      'aria-label': about && `${text}: ${about}`,
      // A key that is held would confirm what its first stroke has asked.
      onKeyDown: (event: KeyboardEvent) =>
        event.repeat && event.key === 'Enter' && event.preventDefault(),
      children: <ButtonLabel text={text} />,
    }) as const
  if (confirm === undefined)
    return <button type="button" class={kind} onClick={run} {...propsFor(label)} />
  return (
    <>
      <button
        type="button"
        class={kind}
        popovertarget={id}
        popovertargetaction="show"
        {...propsFor(label)}
      />
      <div
        key={meaning}
        id={id}
        class="confirmation"
        popover="auto"
        // At the edge of the window it may open under the pointer, and would get the second click of a double one.
        onBeforeToggle={({ currentTarget }) =>
          guard(currentTarget.firstElementChild as HTMLElement)
        }
      >
        <button
          type="button"
          class={kind === 'destructive' ? kind : 'primary'}
          autofocus
          popovertarget={id}
          popovertargetaction="hide"
          onClick={run}
          {...propsFor(confirm)}
        />
        <button type="button" popovertarget={id} popovertargetaction="hide">
          Back
        </button>
      </div>
    </>
  )
}

interface FieldProps<Value> {
  /** Names the half-typed text. */
  readonly about: string
  readonly label: string
  readonly placeholder?: string
  readonly button: string
  readonly children?: ComponentChildren
  deedFor(text: string): Deed<Value>
}

/** Enter sends, as in a chat, and Shift+Enter begins a new line. */
export function Field<Value>(props: FieldProps<Value>): VNode {
  const { about, label, placeholder, button, children, deedFor } = props
  const report = useContext(ReportOutcome)
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault()
    const form = event.currentTarget as HTMLFormElement
    const text = String(new FormData(form).get('text')).trim()
    if (text === '' || (await act(deedFor(text), report)) === undefined) return
    state.drafts.delete(about)
    for (const field of form.querySelectorAll('textarea')) field.value = ''
  }
  return (
    <form key={about} class="row" onSubmit={submit}>
      <textarea
        name="text"
        rows={1}
        required
        dir="auto"
        aria-label={label}
        placeholder={placeholder}
        value={state.drafts.get(about) ?? ''}
        onInput={({ currentTarget }) => state.drafts.set(about, currentTarget.value)}
        onKeyDown={(event) => {
          if (event.key !== 'Enter' || event.shiftKey || event.isComposing) return
          event.preventDefault()
          event.currentTarget.form?.requestSubmit()
        }}
      />
      <button type="submit" class="primary" data-deed={about} aria-disabled={state.busy.has(about)}>
        <ButtonLabel text={button} />
      </button>
      {children}
    </form>
  )
}

export function Fault({ about }: { readonly about: string }): VNode | null {
  const fault = state.faults.get(about)
  return fault === undefined ? null : <p class="fault">{fault}</p>
}

/** The actions that a view has supplied. */
export function Actions({
  of = [],
}: {
  readonly of: readonly ViewAction[] | undefined
}): VNode | null {
  const view = useContext(ViewName)
  const [person, setPerson] = usePerson()
  if (of.length === 0) return null
  const keyOf = ({ name, given }: ViewAction): string => JSON.stringify([view, name, given])
  const deedOf = (action: ViewAction, typed: object = {}): Deed<string> => ({
    about: keyOf(action),
    call: 'act',
    given: {
      view,
      name: action.name,
      given: { ...action.given, ...typed, ...(action.namesPerson && { by: person }) },
    },
    notice: String,
    next: action.next && hrefOf(view, action.next),
  })
  return (
    <div class="actions">
      {of.map((action) => {
        const { label, about, field, confirm, kind } = action
        const key = keyOf(action)
        return field === undefined ? (
          <Button
            key={key}
            deed={deedOf(action)}
            label={label}
            about={about}
            confirm={confirm}
            kind={kind}
          />
        ) : (
          <Field
            key={key}
            about={key}
            label={field}
            placeholder={action.placeholder ?? 'Your answer'}
            button={label}
            deedFor={(text) => deedOf(action, { text })}
          />
        )
      })}
      {of.some(({ namesPerson }) => namesPerson) && (
        <input
          class="person"
          dir="auto"
          aria-label="Your name, for the history"
          placeholder="Your name (optional)"
          autocomplete="name"
          maxLength={personLengthMax}
          value={person}
          onInput={({ currentTarget }) => setPerson(currentTarget.value)}
        />
      )}
      {of.map((action) => (
        <Fault key={`fault ${keyOf(action)}`} about={keyOf(action)} />
      ))}
    </div>
  )
}
