import { choose, useChoice } from './address.ts'

/** Its text is in the address. Esc empties it, and if it is empty, acts as anywhere else. */
export const SearchBox = ({ label }: { label: string }) => (
  <input
    type="search"
    aria-label={label}
    placeholder={`${label} ( / )`}
    maxLength={200}
    value={useChoice('search') ?? ''}
    onInput={(event) => choose('search', event.currentTarget.value || undefined)}
    onKeyDown={(event) => {
      if (event.key !== 'Escape' || !event.currentTarget.value) return
      event.stopPropagation()
      choose('search', undefined)
    }}
  />
)
