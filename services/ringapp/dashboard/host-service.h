/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The service "@host-NODE", which reports this host's state to dashboards on other hosts */
#ifndef RINGAPP_DASHBOARD_HOST_SERVICE_H
#define RINGAPP_DASHBOARD_HOST_SERVICE_H

/* Also starts the survey, if this process is an HTTP gateway. */
void host_serve(void);

#endif /* RINGAPP_DASHBOARD_HOST_SERVICE_H */
