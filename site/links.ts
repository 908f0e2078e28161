// The pages are written for GitHub. This decides where their links lead on the site, and which are dead.
import { posix } from 'node:path'

export const DOCS = 'docs/'

/** `ref` is a branch, tag or commit. */
export type Repository = { url: string; ref: string }

/** A relative link, as written. `page` is a path from the root of the checkout. */
export type PageLink = { page: string; line: number; href: string }

/** GitHub Actions sets these variables in every workflow. */
export const findRepository = (env: NodeJS.ProcessEnv): Repository | undefined => {
  const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: name, GITHUB_SHA: ref } = env
  return server && name && ref ? { url: `${server}/${name}`, ref } : undefined
}

export const isAbsoluteUrl = (href: string): boolean => /^([a-z][a-z\d+.-]*:|\/\/)/i.test(href)

/** The file that a link on `page` names, from the root of the checkout. `hash` is empty or begins with `#`. */
export const resolveLink = (page: string, href: string): { file: string; hash: string } => {
  const [, path = '', hash = ''] = /^([^#]*)(.*)$/.exec(decodeURI(href)) ?? []
  const folder = path.startsWith('/') ? '.' : posix.dirname(page)
  return { file: path ? posix.join(folder, path) : page, hash }
}

const isPage = (file: string): boolean => file.startsWith(DOCS) && file.endsWith('.md')

/** A folder's README.md is its start page, as on GitHub. */
export const toIndexPage = (page: string): string => page.replace(/(^|\/)README\.md$/, '$1index.md')

/** Where a link leads on the site. Undefined for a file outside the manual, if no repository is known. */
export const toSiteLink = (
  page: string,
  href: string,
  repository: Repository | undefined,
): string | undefined => {
  if (isAbsoluteUrl(href) || href.startsWith('#')) return href
  const { file, hash } = resolveLink(page, href)
  if (isPage(file)) return `/${toIndexPage(file.slice(DOCS.length))}${hash}`
  // GitHub redirects `blob` to `tree` for a folder.
  return repository && encodeURI(`${repository.url}/blob/${repository.ref}/${file}${hash}`)
}

type Checkout = {
  /** The anchors of each page of the site. */
  anchors: ReadonlyMap<string, ReadonlySet<string>>
  exists(file: string): boolean
}

/** One line for each dead link. Anchors in files outside the manual are left to test/doc-links.test.ts. */
export const findDeadLinks = (links: readonly PageLink[], checkout: Checkout): string[] =>
  links.flatMap(({ page, line, href }) => {
    const cause = findCause(resolveLink(page, href), checkout)
    return cause ? [`${page}:${line}: dead link ${href}: ${cause}`] : []
  })

const findCause = (
  { file, hash }: { file: string; hash: string },
  { anchors, exists }: Checkout,
): string | undefined => {
  if (file.startsWith('../')) return 'it leaves the repository'
  if (!exists(file)) return `there is no ${file}`
  const isMissing = isPage(file) && hash.length > 1 && !anchors.get(file)?.has(hash.slice(1))
  return isMissing ? `${file} has no such heading` : undefined
}
