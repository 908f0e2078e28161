// Makes a sidebar from a table of contents, so that the site needs no list of pages of its own.
import { posix } from 'node:path'
import { type Repository, resolveLink, toSiteLink } from './links.ts'

type SidebarGroup = { text: string; items: { text: string; link: string }[] }

/** Each `##` heading of `page` gives a group, with the links below it. Links above the first are no entries. */
export const toSidebar = (
  page: string,
  markdown: string,
  repository: Repository | undefined,
): SidebarGroup[] =>
  markdown
    .split(/^## /m)
    .slice(1)
    .map((section) => ({
      text: toLabel(section.split('\n', 1)[0] ?? ''),
      items: listLinks(page, section).flatMap(({ text, href }) => {
        const link = toSiteLink(page, href, repository)
        return link ? [{ text: toLabel(text), link }] : []
      }),
    }))
    .filter(({ items }) => items.length > 0)

/** The first link to each other file. */
const listLinks = (page: string, section: string): { text: string; href: string }[] =>
  [...section.matchAll(/(?<!!)\[([^\]]+)\]\(([^)\s]+)\)/g)]
    .map(([, text = '', href = '']) => ({ text, href, file: resolveLink(page, href).file }))
    .filter(({ file }) => file !== page)
    .filter(({ file }, index, links) => links.findIndex((link) => link.file === file) === index)

/** VitePress takes a label as HTML. A link in the middle of a sentence gets a capital, unless it is code. */
const toLabel = (text: string): string =>
  `${text.charAt(0).toUpperCase()}${text.slice(1)}`
    .replaceAll('`', '')
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')

/** `/reference/` for `docs/reference/README.md`. */
export const toSitePath = (contents: string): string =>
  posix.join('/', posix.relative('docs', posix.dirname(contents)), '/')
