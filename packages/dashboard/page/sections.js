// The sections that features add to the page: tables of what was changed last.

/** @import { View } from './view.js' */

import { Age, html } from './view.js'

/** @param {{ view: View }} props */
export function Sections({ view }) {
  return (view.news.sections ?? []).map(
    (section) => html`<${Section} key=${section.name} section=${section} view=${view} />`,
  )
}

/** @param {{ section: NonNullable<View['news']['sections']>[number], view: View }} props */
function Section({ section: { name: feature, title, tables }, view }) {
  if (tables.length === 0) return null
  return html`<section aria-labelledby=${feature}>
    <h2 id=${feature}>${title}</h2>
    ${tables.map(
      ({ id, name, rows }) => html`<table key=${id} class="entries">
        <caption>
          <bdi>${name}</bdi> <span class="quiet">${rows.length === 0 ? 'is empty' : ''}</span>
        </caption>
        <tbody>
          ${rows.map(
            ({ key, value, by, atMs }) => html`<tr key=${key}>
              <th scope="row"><bdi>${key}</bdi></th>
              <td>
                <bdi>${value}</bdi>
                <div class="quiet">
                  <bdi>${by}</bdi>${atMs === undefined ? '' : html`, <${Age} view=${view} atMs=${atMs} />`}
                </div>
              </td>
            </tr>`,
          )}
        </tbody>
      </table>`,
    )}
  </section>`
}
