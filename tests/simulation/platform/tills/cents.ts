import type { App } from 'flotilla';
import { tillsIn } from './tills.ts';

const tills: App = tillsIn('cents');
export default tills;
