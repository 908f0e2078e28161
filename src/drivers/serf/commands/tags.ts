import type { SerfCommand } from '../command.ts'

export type TagsRequest = {
  set?: Readonly<Record<string, string>>
  remove?: readonly string[]
}

// > {Tags: {str: str}, DeleteTags: [str]}      (a tag in both is set)
export const tags: SerfCommand<TagsRequest, void> = {
  name: 'tags',
  request: ({ set = {}, remove = [] }) => ({ Tags: set, DeleteTags: remove }),
  extraTimeoutMs: 6_000,
}
