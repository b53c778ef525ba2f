// The fields that narrow a list. They set the query of the address.

import type { ViewFilter } from '@myelin/feature'
import { Search } from 'lucide-preact'
import type { VNode } from 'preact'
import { hrefOf } from '../address.ts'
import { state } from '../store.ts'

export function Filters({ filters }: { readonly filters: readonly ViewFilter[] }): VNode {
  const { view, path, query, text } = state.address
  const apply = (form: HTMLFormElement | null): void => {
    const chosen = [...new FormData(form ?? undefined)].map(([key, value]) => [
      key,
      String(value).trim(),
    ])
    for (const key of state.drafts.keys()) if (key.startsWith('filter ')) state.drafts.delete(key)
    location.hash = hrefOf(view, { path, query: { at: query.at, ...Object.fromEntries(chosen) } })
  }
  return (
    <form
      class="filters"
      onSubmit={(event) => {
        event.preventDefault()
        apply(event.currentTarget)
      }}
    >
      {filters.map(({ key, label, choices, labels }) => {
        const draft = `filter ${key} ${text}`
        const value = state.drafts.get(draft) ?? query[key] ?? ''
        const names = new Map([['', 'All'], ...Object.entries(labels ?? {})])
        return (
          // biome-ignore lint/a11y/noLabelWithoutControl: either branch is the control.
          <label key={key} class={choices === undefined ? 'wide' : undefined}>
            <span class="quiet">{label}</span>
            {choices === undefined ? (
              <input
                type="search"
                name={key}
                value={value}
                onInput={({ currentTarget }) => state.drafts.set(draft, currentTarget.value)}
              />
            ) : (
              <select
                name={key}
                value={value}
                onChange={({ currentTarget }) => apply(currentTarget.form)}
              >
                {[...new Set(['', ...choices, value])].map((choice) => (
                  <option key={choice} value={choice}>
                    {names.get(choice) ?? choice}
                  </option>
                ))}
              </select>
            )}
          </label>
        )
      })}
      {filters.some(({ choices }) => choices === undefined) && (
        <button type="submit">
          <Search />
          Find
        </button>
      )}
    </form>
  )
}
