/** Help texts name pages by their path in the project. This makes links for a page of docs/reference. */
export const linkPages = (text: string): string =>
  text.replace(/docs\/([\w/-]+\.md)/g, '[$1](../$1)')
