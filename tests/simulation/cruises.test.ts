import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./cruises.sim.ts'), { seeds: 10, jobs: 1 });
