// What the name of a column suggests. Names are known to all, so this costs no privacy.

/** `PassengerId` and `passenger_id` are both "passenger id". */
function wordsOf(name: string): string {
  return name
    .replace(/(\p{Ll})(\p{Lu})/gu, '$1 $2')
    .toLowerCase()
    .replace(/[^\p{L}\d#]+/gu, ' ')
    .trim()
}

const suggesting =
  (pattern: RegExp) =>
  (name: string): boolean =>
    pattern.test(wordsOf(name))

/** Its numbers are no quantities. */
export const namesId: (name: string) => boolean = suggesting(
  /^id |(?:^| )(?:id|uuid|guid|mrn|ssn)$|^(?:(?:user|customer|patient|order|record|row)id|row ?(?:names?|num|number|no))$/,
)

/** It is an id if its values are all different. */
export const mayNameId: (name: string) => boolean = suggesting(
  /(?:^| )(?:no|nr|number|key|index|idx|row|serial|code|ref|phone|account)$|#$|nummer$|^(?:customer|client|patient|subject|user|member|order|invoice|record|case|sample|sku)$/,
)

export const namesCode: (name: string) => boolean = suggesting(
  /(?:^| )(?:zip|postal|plz|fips)(?: |$)|code$/,
)

/** Its numbers may be Unix time. */
export const namesMoment: (name: string) => boolean = suggesting(
  /(?:^| )(?:date|datetime|time|timestamp|ts|epoch|unix|created|updated)(?: |$)| at$/,
)

/** It may count up like a row number, and still be a quantity. */
export const namesPeriod: (name: string) => boolean = suggesting(
  /(?:^| )(?:year|month|week|day|hour|minute|second|time|age)s?(?: |$)/,
)
