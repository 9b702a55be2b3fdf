# frozen_string_literal: true

raise 'this file does not load'
