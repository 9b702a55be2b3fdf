#pragma once
#include <stdio.h>
#include <editline/readline.h>

// The library is told by variables, which Swift may not share between threads.

static inline void atoll_complete_with(rl_completion_func_t *complete, char *breaks) {
  rl_attempted_completion_function = complete;
  rl_completer_word_break_characters = breaks;
}

// What follows a word that is whole; zero for nothing.
static inline void atoll_append(int character) { rl_completion_append_character = character; }

// No names of files where nothing else fits.
static inline void atoll_completion_is_over(void) { rl_attempted_completion_over = 1; }

static inline const char *atoll_line(void) { return rl_line_buffer; }
