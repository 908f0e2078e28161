// Builds the website from ../docs. docs/internals/site.md describes it.
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { slug } from 'github-slugger'
import { defineConfig } from 'vitepress'
import { showAsWritten } from '../as-written.ts'
import { BASE } from '../base.ts'
import { findDeadLinks, findRepository, toIndexPage } from '../links.ts'
import { toSidebar, toSitePath } from '../navigation.ts'
import { rewriteLinks, type SeenPages } from '../page-links.ts'
import { gatherPages } from '../pages.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const srcDir = gatherPages(root)
const repository = findRepository(process.env)
const seen: SeenPages = { links: new Map(), anchors: new Map() }

const CONTENTS = [
  { text: 'Guides', page: 'docs/README.md', activeMatch: '^/(?!reference/|internals/)' },
  { text: 'Reference', page: 'docs/reference/README.md', activeMatch: '^/reference/' },
  { text: 'Internals', page: 'docs/internals/README.md', activeMatch: '^/internals/' },
]

export default defineConfig({
  title: 'Serfnode',
  description: 'The manual of Serfnode',
  base: BASE,
  srcDir,
  outDir: 'dist',
  cacheDir: '.cache',
  rewrites: toIndexPage,
  // Otherwise every page carries all sidebars.
  metaChunk: true,
  // Without an icon, browsers ask for /favicon.ico.
  head: [['link', { rel: 'icon', href: 'data:,' }]],

  markdown: {
    html: false,
    attrs: { disable: true },
    anchor: { slugify: slug },
    config: (md) => {
      showAsWritten(md)
      rewriteLinks(md, { srcDir, repository, seen })
    },
  },

  // VitePress's own check knows neither anchors nor the files outside docs/.
  ignoreDeadLinks: true,
  buildEnd: ({ logger }) => {
    const exists = (file: string) => seen.anchors.has(file) || existsSync(join(root, file))
    const dead = findDeadLinks([...seen.links.values()].flat(), { anchors: seen.anchors, exists })
    if (dead.length > 0) throw new Error(`correct these links:\n${dead.sort().join('\n')}`)
    if (!repository)
      logger.warn('Links that leave docs/ are plain text: see docs/internals/site.md.')
  },

  themeConfig: {
    nav: CONTENTS.map(({ page, ...entry }) => ({ ...entry, link: toSitePath(page) })),
    sidebar: Object.fromEntries(
      CONTENTS.map(({ page }) => [
        toSitePath(page),
        toSidebar(page, readFileSync(join(root, page), 'utf8'), repository),
      ]),
    ),
    outline: [2, 3],
    socialLinks: repository ? [{ icon: 'github', link: repository.url }] : [],
    search: {
      provider: 'local',
      options: { detailedView: true, miniSearch: { searchOptions: { combineWith: 'AND' } } },
    },
  },

  vite: {
    configFile: false,
    // The index of the search is one large file, which is loaded only when the search opens.
    build: { chunkSizeWarningLimit: 2_000 },
  },
})
