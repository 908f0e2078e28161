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

export const CardUrls = ({ urls }: { urls: readonly DashboardUrl[] }) => (
  <ul class="parts" aria-label="URLs">
    {urls.slice(0, MAX_ON_CARD).map((each) => (
      <li key={each.url} title={each.details}>
        <Url {...each} />
      </li>
    ))}
    {urls.length > MAX_ON_CARD && <li class="quiet">and {urls.length - MAX_ON_CARD} more</li>}
  </ul>
)

export const Urls = ({ urls }: { urls: readonly DashboardUrl[] }) => {
  const [visible, moreButton] = useShowMore(urls, 10, 500)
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
