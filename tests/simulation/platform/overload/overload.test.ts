import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./overload.sim.ts'), { seeds: 2, jobs: 1 });
