import { isProblem } from '../../history/timeline.ts'
import type { DashboardUrl } from '../protocol.ts'
import { Section, StatusIcon, useShowMore } from './components.tsx'

const MAX_ON_CARD = 2

const Url = ({ url, isLink, level }: DashboardUrl) => (
  <>
    <StatusIcon level={level} />
    {isLink ? (
      <a href={url} target="_blank" rel="noreferrer">
        {url}
      </a>
    ) : (
      url
    )}
  </>
)

/** Those with a problem come first, and none of them is left out. */
const countShown = (urls: readonly DashboardUrl[], usual: number): number =>
  Math.max(usual, urls.filter(isProblem).length)

export const CardUrls = ({ urls }: { urls: readonly DashboardUrl[] }) => {
  const shown = countShown(urls, MAX_ON_CARD)
  return (
    <ul class="parts" aria-label="URLs">
      {urls.slice(0, shown).map((each) => (
        <li key={each.url} title={each.details}>
          <Url {...each} />
        </li>
      ))}
      {urls.length > shown && <li class="quiet">and {urls.length - shown} more</li>}
    </ul>
  )
}

export const Urls = ({ urls }: { urls: readonly DashboardUrl[] }) => {
  const [visible, moreButton] = useShowMore(urls, countShown(urls, 10), 500)
  return (
    <Section title="URLs">
      <ul class="parts">
        {visible.map((each) => (
          <li key={each.url}>
            <Url {...each} />
            <p class="quiet">{each.details}</p>
          </li>
        ))}
      </ul>
      {moreButton}
    </Section>
  )
}
