// VitePress compiles each page as a Vue template, and extends Markdown. This plugin undoes both, so that
// `{{ name }}`, `<name>` and `:name:` are text. It needs the option `html: false`.
import type { MarkdownRenderer } from 'vitepress'

export const showAsWritten = (md: MarkdownRenderer): void => {
  md.disable('emoji')
  md.inline.ruler.push('comment_or_picture', readCommentOrPicture)
  const { rules } = md.renderer
  for (const type of ['text', 'code_inline', 'code_block']) {
    const render = rules[type]!
    const tag = type === 'code_block' ? 'div' : 'span'
    rules[type] = (...args) => {
      const html = render(...args)
      return html.includes('{{') ? `<${tag} v-pre>${html}</${tag}>` : html
    }
  }
}

type InlineRule = Parameters<MarkdownRenderer['inline']['ruler']['push']>[1]

/** The only HTML in the manual: comments, which mark text for tests, and pictures with a width. */
const readCommentOrPicture: InlineRule = (state, isSilent) => {
  if (state.src[state.pos] !== '<') return false
  const [tag] = /^<!--.*?-->|^<img\s[^>]*>/s.exec(state.src.slice(state.pos, state.posMax)) ?? []
  if (!tag) return false
  state.pos += tag.length
  if (isSilent || tag.startsWith('<!--')) return true
  const picture = state.push('image', 'img', 0)
  picture.attrSet('alt', '')
  for (const [, name = '', value = ''] of tag.matchAll(/\s(src|alt|width|height)="([^"]*)"/g))
    picture.attrSet(name, value)
  // The renderer takes `alt` from the children.
  const alt = new state.Token('text', '', 0)
  alt.content = picture.attrGet('alt') ?? ''
  picture.children = [alt]
  return true
}
