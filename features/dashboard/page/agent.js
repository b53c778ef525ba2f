// Talks to the agent of this machine. The key of this page stays in this tab.

/** @import { PageState } from '@myelin/dashboard' */
/** @typedef {Partial<PageState> & { nowMs?: number }} News */

const keyName = 'myelin-page-key'

export class SignedOut extends Error {}

/** Exchanges the code of the link for a key. Throws `SignedOut` if there is neither. */
export async function enter() {
  const code = location.hash.slice(1)
  if (code === '') return
  const response = await fetch('/page/enter', { method: 'POST', body: JSON.stringify({ code }) })
  // The link works once, so it is of no use in the history.
  history.replaceState(null, '', location.pathname)
  const { key, error } = await response.json()
  if (response.ok) sessionStorage.setItem(keyName, key)
  else if (sessionStorage.getItem(keyName) === null) throw new SignedOut(error)
}

/**
 * Calls a method of the owner.
 *
 * @param {string} name
 * @param {object} given
 */
export async function call(name, given) {
  const body = JSON.stringify({ call: name, given })
  const response = await request('/page/call', { method: 'POST', body })
  const { value, error } = await response.json()
  if (!response.ok) throw new Error(error)
  return value
}

/**
 * Calls back with each piece of news until the connection ends.
 *
 * @param {(news: News) => void} take
 */
export async function readNews(take) {
  const response = await request('/page/news', {})
  if (!response.ok || response.body === null) throw new Error('the agent does not answer')
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader()
  let rest = ''
  for (;;) {
    const { done, value } = await reader.read()
    if (done) return
    const lines = (rest + value).split('\n')
    rest = lines.pop() ?? ''
    for (const line of lines) take(JSON.parse(line))
  }
}

/**
 * @param {string} path
 * @param {RequestInit} options
 */
async function request(path, options) {
  const headers = { authorization: `Bearer ${sessionStorage.getItem(keyName) ?? ''}` }
  const response = await fetch(path, { ...options, headers })
  if (response.status !== 401) return response
  sessionStorage.removeItem(keyName)
  throw new SignedOut('A page stays signed in until its tab is closed or the agent restarts.')
}
