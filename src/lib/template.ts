/** Fills a template with data. Rejects with the line and the reason. */
export type TemplateRenderer = (data: object) => Promise<string>

const [RENDER_MS, MEMORY] = [2_000, 50_000_000]

/** Reads a template in the language Liquid. Rejects with the line and the reason when it cannot be read. */
export const compileTemplate = async (text: string): Promise<TemplateRenderer> => {
  // Loaded when there is a template: few nodes have one.
  const { Liquid } = await import('liquidjs')
  const liquid = new Liquid({
    strictFilters: true,
    ownPropertyOnly: true,
    // A template sees no files.
    templates: {},
    renderLimit: RENDER_MS,
    memoryLimit: MEMORY,
  })
  const parsed = liquid.parse(text)
  return async (data) => String(await liquid.render(parsed, data))
}
