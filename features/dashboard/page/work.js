// Long work of agents in the mesh, such as a training.

/** @import { View } from './view.js' */

import { Age, html } from './view.js'

/** @param {{ view: View }} props */
export function Work({ view }) {
  const works = view.news.work ?? []
  if (works.length === 0) return null
  return html`<section aria-labelledby="work">
    <h2 id="work">Long work</h2>
    <ul class="plain">
      ${works.map(({ agent, name, work, state, detail, progress, atMs }) => {
        const title = `${work} at ${name || agent}`
        return html`<li key=${`${agent} ${work}`}>
          <bdi>${work}</bdi> <span class="quiet">at <bdi>${name || agent.slice(-8)}</bdi></span>
          <progress value=${progress} aria-label=${title}></progress>
          <span class="quiet">${state === 'busy' ? '' : `${state}. `}${detail} </span>
          <${Age} view=${view} atMs=${atMs} />
        </li>`
      })}
    </ul>
  </section>`
}
