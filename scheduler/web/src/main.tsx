import { StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import { MantineProvider } from '@mantine/core';
import { QueryClientProvider } from '@tanstack/react-query';
import { RouterProvider } from '@tanstack/react-router';
import { askEarly, client } from './api/queries';
import { hasToken, takeToken } from './api/token';
import { router } from './pages/router';
import { followPrinting } from './parts/printing';
import { loadSlots } from './theme/slots';
import { theme } from './theme/theme';
import './theme/index.css';

function start() {
  askEarly();
  loadSlots();
  followPrinting();
  createRoot(document.getElementById('root')!).render(
    <StrictMode>
      <MantineProvider theme={theme} defaultColorScheme="auto">
        <QueryClientProvider client={client}>
          <RouterProvider router={router} />
        </QueryClientProvider>
      </MantineProvider>
    </StrictMode>,
  );
}

// A browser does not load the page again if only the fragment changes, as when a link is pasted into an open tab.
addEventListener('hashchange', () => { if (hasToken()) location.reload(); });
// A top-level await would make the bundler split the first script.
void takeToken().then(start);
