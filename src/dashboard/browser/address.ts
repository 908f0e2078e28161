// The address has the page, and what the user has chosen on it: `#/service/shop/web?search=error`.
import { useEvent } from './requests.ts'

export type Choice = 'search' | 'previous'

const readAddress = () => {
  const [page = '', query] = location.hash.split(/\?(.*)/)
  return { page, choices: new URLSearchParams(query) }
}

/** The `itemHref` of the page. Empty for the overview. */
export const usePage = (): string =>
  useEvent('hashchange', () => readAddress().page.replace(/^#\/?$/, ''))

export const useChoice = (name: Choice): string | undefined =>
  useEvent('hashchange', () => readAddress().choices.get(name) ?? undefined)

/** Adds nothing to the history, so Back leaves the page. */
export const choose = (name: Choice, value: string | undefined): void => {
  const { page, choices } = readAddress()
  if (value === undefined) choices.delete(name)
  else choices.set(name, value)
  history.replaceState(null, '', `${page || '#/'}${choices.size > 0 ? `?${choices}` : ''}`)
  dispatchEvent(new Event('hashchange'))
}
