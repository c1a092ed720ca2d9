import starlight from '@astrojs/starlight';
import { defineConfig, passthroughImageService } from 'astro/config';
import mermaid from 'astro-mermaid';
import checkLinks from 'starlight-links-validator';
import llmsTxt from 'starlight-llms-txt';
// `npm run site` in the root writes src/content.
import settings from './src/content/settings.json' with { type: 'json' };

const { origin, base, repository, sidebar } = settings;

export default defineConfig({
	site: origin,
	base: base || '/',
	publicDir: './src/content/public',
	image: { service: passthroughImageService() },
	integrations: [
		mermaid({ autoTheme: true, enableLog: false }),
		starlight({
			title: 'Flotilla',
			description:
				'A TypeScript platform for microservices: one process, a fleet, or a deterministic simulator.',
			social: repository ? [{ icon: 'github', label: 'Repository', href: repository }] : [],
			customCss: ['./src/site.css'],
			sidebar,
			expressiveCode: { defaultProps: { wrap: true } },
			plugins: [
				// The guides name addresses of the reader's machine.
				checkLinks({ errorOnLocalLinks: false }),
				llmsTxt({
					rawContent: true,
					promote: ['index', 'overview', 'start/**', 'build/**'],
					exclude: ['reference/api/**', 'benchmarks/**', 'project/**'],
				}),
			],
		}),
	],
});
