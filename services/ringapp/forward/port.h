/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The option "forward": each TCP connection to a port goes to one server of a service */
#ifndef RINGAPP_FORWARD_PORT_H
#define RINGAPP_FORWARD_PORT_H

/* Opens the ports, which may need privileges. Logs errors and returns an exit status. */
int ports_open(void);

void ports_start(void);
void ports_stop(void);

/* The number of connections that wait for a server */
unsigned int ports_busy(void);

#endif /* RINGAPP_FORWARD_PORT_H */
