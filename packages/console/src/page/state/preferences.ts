// The console and the API page on its port share their looks, and so the choice between light and dark.
export {
	colourScheme,
	toggleColourScheme,
} from '../../../../api-page/src/page/state/colour-scheme.ts';
export { keep, recall } from '../../../../api-page/src/page/state/memory.ts';
