import type { Sample } from '@myelin/fixtures/samples/sample'

/** The JavaScript of a sample: for a web page its scripts, which get the package's module as `/myelin.mjs`. */
export function scriptOf({ tag, code }: Sample): string {
  if (tag !== 'html') return code
  return code
    .replace(/(?:^|<\/script>)[\s\S]*?(?:<script[^>]*>|$)/g, (markup) => markup.replace(/.+/g, ''))
    .replaceAll(`'/myelin.mjs'`, `'myelin/browser'`)
}
