/* Marks all IP sockets of a program for the gate, also those of libnfs, libiscsi and librados. */
#ifndef HF_SOCKET_MARK_H
#define HF_SOCKET_MARK_H

/* Sets SO_MARK on each socket that is made from now on; 0 for none. */
void hf_mark_sockets(unsigned mark);
unsigned hf_socket_mark(void);

#endif
