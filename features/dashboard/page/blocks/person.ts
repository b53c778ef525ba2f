// The name that the person gives with answers. The browser remembers it, and all fields show the same.

import { useEffect, useState } from 'preact/hooks'

export const personLengthMax = 32

const key = 'myelin-person'
const listeners = new Set<(name: string) => void>()
let person = stored()

export function usePerson(): readonly [name: string, rename: (name: string) => void] {
  const [name, setName] = useState(person)
  useEffect(() => {
    listeners.add(setName)
    return () => void listeners.delete(setName)
  }, [])
  return [name, rename]
}

function rename(name: string): void {
  person = name
  for (const listener of listeners) listener(name)
  try {
    localStorage.setItem(key, name)
  } catch {
    // A browser may refuse all storage.
  }
}

function stored(): string {
  try {
    return localStorage.getItem(key) ?? ''
  } catch {
    return ''
  }
}
