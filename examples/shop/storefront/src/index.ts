/** The storefront as files to serve: `gateway(fleet, { pages: [{ at: '/', directory, fallback }] })`. */
export const directory: URL = new URL('../dist/page/', import.meta.url);

/** The page for all addresses without a file, because the storefront does its own routing. */
export const fallback = 'index.html';
