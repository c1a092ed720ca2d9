import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./cruises.sim.ts'), { seeds: 4, jobs: 1 });
