/** Renders a template. Rejects with the line and the reason. */
export type TemplateRenderer = (data: object) => Promise<string>

const RENDER_TIMEOUT_MS = 2_000
const MEMORY_LIMIT = 50_000_000

/** Compiles a Liquid template. Rejects with the line and the reason if it is invalid. */
export const compileTemplate = async (text: string): Promise<TemplateRenderer> => {
  // Loaded on demand, since few nodes have a template.
  const { Liquid } = await import('liquidjs')
  const liquid = new Liquid({
    strictFilters: true,
    ownPropertyOnly: true,
    // Templates cannot include files.
    templates: {},
    renderLimit: RENDER_TIMEOUT_MS,
    memoryLimit: MEMORY_LIMIT,
  })
  const parsed = liquid.parse(text)
  return async (data) => String(await liquid.render(parsed, data))
}
