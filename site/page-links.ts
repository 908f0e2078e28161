// A plugin that gives each link its address on the site, and notes links and anchors for `findDeadLinks`.
import { relative } from 'node:path'
import type { MarkdownEnv, MarkdownRenderer } from 'vitepress'
import { DOCS, isAbsoluteUrl, type PageLink, type Repository, toSiteLink } from './links.ts'

type Token = ReturnType<MarkdownRenderer['parse']>[number]

/** By page. A page is parsed several times in a build, and the last result stays. */
export type SeenPages = { links: Map<string, PageLink[]>; anchors: Map<string, Set<string>> }

type Options = { srcDir: string; repository: Repository | undefined; seen: SeenPages }

export const rewriteLinks = (md: MarkdownRenderer, { srcDir, repository, seen }: Options): void => {
  md.core.ruler.push('page_links', ({ tokens, env, inlineMode }) => {
    if (inlineMode) return
    const { realPath, path }: MarkdownEnv = env
    const page = DOCS + relative(srcDir, realPath ?? path)
    const links = findLinks(tokens)
    const headings = tokens.filter(({ type }) => type === 'heading_open')
    seen.anchors.set(page, new Set(headings.map((heading) => heading.attrGet('id') ?? '')))
    seen.links.set(
      page,
      links.map(({ line, href }) => ({ page, line, href })),
    )
    for (const { open, close, href } of links) {
      const address = toSiteLink(page, href, repository)
      if (address) open.attrSet('href', address)
      else for (const token of [open, close]) Object.assign(token, { type: 'text', content: '' })
    }
  })
}

type LinkTokens = { open: Token; close: Token; href: string; line: number }

const findLinks = (blocks: readonly Token[]): LinkTokens[] => {
  const links: LinkTokens[] = []
  let line = 1
  for (const { map, children } of blocks) {
    // The cells of a table have no position, and take that of their row.
    if (map) line = map[0] + 1
    for (const [index, open] of (children ?? []).entries()) {
      if (open.type.endsWith('break')) line += 1
      const href = open.attrGet('href')
      if (open.type !== 'link_open' || !href || isAbsoluteUrl(href)) continue
      const close = children!.slice(index).find(({ type }) => type === 'link_close')!
      links.push({ open, close, href, line })
    }
  }
  return links
}
