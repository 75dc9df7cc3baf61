#include "cli/prompt.h"

#include "base/memory.h"

#include <fcntl.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

constexpr int ANSWER_MAX = 1024;

enum { CANCEL = 3, END = 4, ERASE_LINE = 21, DELETE = 127 };

static void say(int terminal, const char *text)
{
    if (write(terminal, text, strlen(text)) < 0) {
        return; /* Nothing else can be done about it. */
    }
}

/* Read byte by byte, because the terminal neither echoes nor edits the line. False: cancelled. */
static bool read_hidden(int terminal, char answer[ANSWER_MAX])
{
    size_t n = 0;
    char byte;

    while (read(terminal, &byte, 1) == 1 && byte != CANCEL && byte != END) {
        if (byte == '\n' || byte == '\r') {
            return true;
        }
        if (byte == ERASE_LINE) {
            memory_wipe(answer, n);
            n = 0;
        } else if (byte == DELETE || byte == '\b') {
            n -= n > 0;
            answer[n] = '\0';
        } else if (n < ANSWER_MAX - 1) {
            answer[n++] = byte;
        }
    }
    return false;
}

/* Turn off the echo before asking, so that even a fast answer stays hidden. */
static bool read_secret(int terminal, const char *question, char answer[ANSWER_MAX])
{
    struct termios before, hidden;
    bool is_answered;

    if (tcgetattr(terminal, &before) != 0) {
        return false;
    }
    hidden = before;
    /* Disable signals, too: one would end the program with the echo still off. */
    hidden.c_lflag &= ~(tcflag_t)(ECHO | ICANON | ISIG);
    hidden.c_cc[VMIN] = 1;
    hidden.c_cc[VTIME] = 0;
    if (tcsetattr(terminal, TCSAFLUSH, &hidden) != 0) {
        return false;
    }
    say(terminal, question);
    is_answered = read_hidden(terminal, answer);
    (void)tcsetattr(terminal, TCSAFLUSH, &before);
    say(terminal, "\n");
    return is_answered;
}

static bool read_shown(int terminal, const char *question, char answer[ANSWER_MAX])
{
    ssize_t n;

    say(terminal, question);
    n = read(terminal, answer, ANSWER_MAX - 1);
    answer[n > 0 ? n : 0] = '\0';
    answer[strcspn(answer, "\r\n")] = '\0';
    return n > 0;
}

char *cli_ask(const char *question, bool is_secret)
{
    int terminal = open("/dev/tty", O_RDWR | O_NOCTTY | O_CLOEXEC);
    char answer[ANSWER_MAX] = "", *copy = NULL;

    if (terminal < 0) {
        return NULL;
    }
    if ((is_secret ? read_secret(terminal, question, answer)
                   : read_shown(terminal, question, answer)) &&
        answer[0] != '\0') {
        copy = memory_string(answer);
    }
    memory_wipe(answer, sizeof answer);
    close(terminal);
    return copy;
}
