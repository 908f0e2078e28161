import type { Ref, VNode } from 'preact'

type LogBoxProps = {
  lines: readonly VNode[]
  /** Shown if there are no lines. */
  placeholder: string
  box: Ref<HTMLDivElement>
  onScroll?: () => void
}

export const LogBox = ({ lines, placeholder, box, onScroll }: LogBoxProps) => (
  <div
    class="log"
    role="log"
    aria-live="off"
    aria-label="Lines"
    ref={box}
    onScroll={onScroll}
    // biome-ignore lint/a11y/noNoninteractiveTabindex: so that the keyboard can scroll it
    tabIndex={0}
  >
    {lines}
    {lines.length === 0 && <span class="quiet">{placeholder}</span>}
  </div>
)
